package io.kurve.core.metadata;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The claims that get no new volume, because a KurveRestore may have their data (ADR 221). The
 * operator writes them into a file, which the CSI controller reads. Unknown lines are ignored.
 *
 * <pre>
 *   hold CLUSTER RESTORE-NAMESPACE RESTORE NAMESPACE-PATTERN CLAIM
 *   release VOLUME
 * </pre>
 *
 * @param released the names of volumes that are created in spite of a hold. The provisioner puts
 *     the claim's uid into the name, so a release never applies to a later claim.
 */
public record ClaimHolds(List<Hold> holds, List<String> released) {
  public static final ClaimHolds NONE = new ClaimHolds(List.of(), List.of());
  public static final String FILE = ".held-claims";
  public static final String ANY_CLAIM = "*";

  /** Begins the annotations by which a user lets a KurveRestore go on without a claim's data. */
  public static final String SKIP_ANNOTATION = "skip.kurve.io/";

  /**
   * @param namespaces a name or a pattern
   * @param claim a name, or {@link #ANY_CLAIM}
   */
  public record Hold(
      String cluster, String restoreNamespace, String restore, String namespaces, String claim) {}

  public static ClaimHolds parse(String text) {
    List<String[]> lines = text.lines().map(line -> line.split(" ", -1)).toList();
    return new ClaimHolds(
        lines.stream()
            .filter(words -> words[0].equals("hold") && words.length == 6)
            .map(words -> new Hold(words[1], words[2], words[3], words[4], words[5]))
            .toList(),
        lines.stream()
            .filter(words -> words[0].equals("release") && words.length == 2)
            .map(words -> words[1])
            .toList());
  }

  public String toText() {
    return Stream.concat(
            holds.stream()
                .map(one ->
                    String.join(
                        " ",
                        "hold",
                        one.cluster(),
                        one.restoreNamespace(),
                        one.restore(),
                        one.namespaces(),
                        one.claim())),
            released.stream().map("release "::concat))
        .collect(Collectors.joining("\n"));
  }

  /** The hold that keeps this claim from getting a volume of this name in this cluster. */
  public Optional<Hold> find(String cluster, String namespace, String claim, String volume) {
    return holds.stream()
        .filter(hold -> !released.contains(volume) && hold.cluster().equals(cluster))
        .filter(hold -> hold.claim().equals(ANY_CLAIM) || hold.claim().equals(claim))
        .filter(hold -> new NamespacePatterns(List.of(hold.namespaces())).matches(namespace))
        .findFirst();
  }

  /**
   * @param claim only tells a reader what the annotation is for
   */
  public static String skipCommand(String namespace, String restore, String token, String claim) {
    return "`kubectl --namespace %s annotate kurverestore/%s %s%s=%s`"
        .formatted(namespace, restore, SKIP_ANNOTATION, token, claim);
  }
}
