package io.kurve.core.unit;

/** Numbers of things in messages, with the words that agree with them. */
public final class Count {
  private Count() {}

  /** "1 disk", "2 disks". */
  public static String of(long number, String noun) {
    return of(number, noun, noun + "s");
  }

  /** "1 block is", "2 blocks are". */
  public static String of(long number, String singular, String plural) {
    return number + " " + form(number, singular, plural);
  }

  /** "1 of 3 disks is", "2 of 3 disks are": the noun follows the total, and the verb the part. */
  public static String outOf(long part, long total, String noun, String singular, String plural) {
    return part + " of " + of(total, noun) + " " + form(total == 1 ? 1 : part, singular, plural);
  }

  /** The words without the number. */
  public static String form(long number, String singular, String plural) {
    return number == 1 ? singular : plural;
  }
}
