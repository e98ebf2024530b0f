package io.kurve.dist.planted;

import java.util.List;
import java.util.stream.Stream;

/**
 * A mistake that breaks a safety rule, with the test that is to notice it. Such a test runs in the
 * process of all long tests: it leaves no thread behind and mounts nothing.
 *
 * @param finding words of the assertion that fails, whatever white space is between them
 */
record RuleBug(String name, WrongLine line, Witness witness, String finding) {
  RuleBug(
      String name,
      String module,
      String type,
      String right,
      String wrong,
      String tests,
      String test,
      String finding) {
    this(
        name, new WrongLine(module, type, right, wrong), new Witness(module, tests, test), finding);
  }

  /** For a bug that only another module's test can notice. */
  RuleBug testedIn(String module) {
    return new RuleBug(name, line, new Witness(module, witness.type(), witness.method()), finding);
  }

  static Stream<RuleBug> all() {
    return Stream.of(
            ReplicationBugs.ALL,
            ControlPlaneBugs.ALL,
            AttachmentBugs.ALL,
            SnapshotBugs.ALL,
            BackupBugs.ALL,
            RecoveryBugs.ALL,
            FileSystemBugs.ALL,
            SecurityBugs.ALL)
        .flatMap(List::stream);
  }

  /** As in its heading, such as 2 or F7. */
  String rule() {
    return witness
        .method()
        .replaceFirst("^rule0?(\\d+).*", "$1")
        .replaceFirst("^ruleS(\\d+).*", "S$1")
        .replaceFirst("^f(\\d+).*", "F$1")
        .replaceFirst("^r(\\d+).*", "R$1")
        .replaceFirst("^d(\\d+).*", "D$1");
  }

  @Override
  public String toString() {
    return name;
  }
}
