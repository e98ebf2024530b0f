package io.kurve.backup;

/** What an object holds. Every object starts with the magic, the version and its kind's code. */
enum ObjectKind {
  START('S', 2),
  MANIFEST('M', 2),
  TABLE('T', 1),
  GENERATIONS('T', 2),
  DATA('D', 1),
  PACK('P', 2),
  INDEX('I', 2),
  RESUME_POINT('R', 2),
  SLICE_INDEX('L', 2),
  METADATA('C', 1);

  static final int MAGIC = 0x4b42414b; // "KBAK"
  static final int VERSION = 2;
  static final int HEADER_BYTES = 6;

  final byte code;

  /** The oldest format whose readers may use a new object of this kind. */
  final int version;

  ObjectKind(char code, int version) {
    this.code = (byte) code;
    this.version = version;
  }
}
