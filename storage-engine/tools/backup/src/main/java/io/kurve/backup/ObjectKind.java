package io.kurve.backup;

/** What an object holds. Every object starts with the magic, the version and its kind's code. */
enum ObjectKind {
  START('S'),
  MANIFEST('M'),
  TABLE('T'),
  DATA('D'),
  METADATA('C');

  static final int MAGIC = 0x4b42414b; // "KBAK"
  static final int VERSION = 1;

  final byte code;

  ObjectKind(char code) {
    this.code = (byte) code;
  }
}
