package io.kurve.cli.why;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.kurve.cli.output.ShellWord;
import io.kurve.core.metadata.ClusterInspection.Reason;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Why a claim of one of Kurve's StorageClasses has no volume. */
record ProvisioningCauses(Inventory inventory, Resource claim, Resource storageClass) {
  private static final Pattern UNKNOWN_PARAMETER =
      Pattern.compile("there is no parameter (.+) — the parameters are (.+)");

  /** The CSI driver's refusals, and the parameter that each is about. */
  private static final Map<String, String> WRONG_VALUES =
      Map.of(
          "StorageClass: retention", "retention",
          "StorageClass: allowSharedBlock is", "allowSharedBlock",
          "StorageClass: cacheMode is", "cacheMode",
          "has no pool |is not a valid pool name", "pool",
          "there is no KurveCluster ", "cluster",
          "has no object store ", "objectStore",
          "with mkfsOptions", "mkfsOptions",
          "the file system \\S+ is not supported", "(csi.storage.k8s.io/)?fstype");

  private static final int LONGEST_TYPO = 2;

  Optional<Reason> find() {
    String object = "pvc/" + claim.name();
    Optional<Resource> event =
        inventory
            .warning(claim, "ProvisioningFailed")
            // An event from before the class was corrected says nothing about it.
            .filter(found ->
                !Inventory.timeOf(found)
                    .isBefore(Instant.parse(storageClass.text("/metadata/creationTimestamp"))));
    if (event.isEmpty()) {
      return waitsForPod()
          ? Optional.empty()
          : Optional.of(
              new Reason(
                  "CLAIM_PENDING",
                  object,
                  "the CSI driver has neither created the volume nor refused it yet",
                  "wait, and fix any other problem that is listed; the driver tries at least every five minutes"));
    }
    Cause cause =
        Cause.of(event.get().text("/message"), "see " + claim.kubectl("describe " + object));
    if (cause.text().matches("KurveCluster \\S+ has .* free.*")) {
      return Optional.of(cause.as("POOL_FULL", object));
    }
    return unknownParameter(cause)
        .or(() -> wrongValue(cause))
        .map(found -> found.as("WRONG_PARAMETER", "storageclass/" + storageClass.name()))
        .or(() -> Optional.of(cause.as("CLAIM_REFUSED", object)));
  }

  boolean waitsForPod() {
    return storageClass.text("/volumeBindingMode").equals("WaitForFirstConsumer")
        && claim.annotation("volume.kubernetes.io/selected-node").isEmpty();
  }

  private Optional<Cause> unknownParameter(Cause cause) {
    Matcher found = UNKNOWN_PARAMETER.matcher(cause.text() + " — " + cause.remedy());
    if (!found.find()) {
      return Optional.empty();
    }
    String wrong = found.group(1);
    Optional<String> meant =
        Stream.of(found.group(2).split(", "))
            .filter(known -> parameters().noneMatch(known::equals))
            .filter(known -> distance(lower(known), lower(wrong)) <= LONGEST_TYPO)
            .findFirst();
    ArrayNode patch = JsonNodeFactory.instance.arrayNode();
    meant.ifPresentOrElse(
        known ->
            patch.addObject().put("op", "move").put("from", path(wrong)).put("path", path(known)),
        () -> patch.addObject().put("op", "remove").put("path", path(wrong)));
    return Optional.of(
        new Cause(
            "StorageClass %s has the unknown parameter %s; %s"
                .formatted(storageClass.name(), wrong, cause.remedy()),
            meant.map(known -> "rename it to " + known).orElse("remove it") + recreate(patch)));
  }

  private Optional<Cause> wrongValue(Cause cause) {
    return WRONG_VALUES.entrySet().stream()
        .filter(entry -> Pattern.compile(entry.getKey()).matcher(cause.text()).find())
        .flatMap(entry -> parameters().filter(name -> name.matches("(?i)" + entry.getValue())))
        .filter(name -> !isDeclared(name))
        .findFirst()
        .map(name -> {
          ArrayNode patch = JsonNodeFactory.instance.arrayNode();
          patch.addObject().put("op", "remove").put("path", path(name));
          return new Cause(
              "the parameter %s of StorageClass %s is wrong: %s"
                  .formatted(
                      name, storageClass.name(), cause.text().replaceFirst("^StorageClass: ", "")),
              cause.remedy() + "; or remove " + name + " to get its default" + recreate(patch));
        });
  }

  /**
   * Whether the parameter names something that the driver only does not know yet. Without it, the
   * class's volumes would be stored elsewhere.
   */
  private boolean isDeclared(String parameter) {
    String cluster = storageClass.text("/parameters/cluster");
    Stream<Resource> clusters =
        inventory
            .all("KurveCluster")
            .filter(one -> cluster.isEmpty() || one.name().equals(cluster));
    return switch (parameter) {
      case "cluster" -> clusters.findAny().isPresent();
      case "pool", "objectStore" ->
          clusters
              .flatMap(one -> one.list("/spec/" + parameter + "s"))
              .anyMatch(one -> one.text("/name").equals(storageClass.text(path(parameter))));
      default -> false;
    };
  }

  /** Kubernetes can't change a class's parameters. */
  private String recreate(ArrayNode patch) {
    return " with `kubectl patch storageclass %s --type json --patch %s --dry-run=client --output yaml | kubectl replace --force --filename -`, which creates the class anew and affects no volume; the claim then binds by itself. Correct the class's manifest or chart values too"
        .formatted(storageClass.name(), ShellWord.of(patch));
  }

  private Stream<String> parameters() {
    return storageClass.json().at("/parameters").propertyStream().map(Map.Entry::getKey);
  }

  private static String path(String parameter) {
    return "/parameters/" + parameter.replace("~", "~0").replace("/", "~1");
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  /** How many letters must be inserted, removed or replaced. */
  private static int distance(String one, String other) {
    int[] row = new int[other.length() + 1];
    Arrays.setAll(row, column -> column);
    for (int i = 1; i <= one.length(); i++) {
      int diagonal = row[0]++;
      for (int j = 1; j < row.length; j++) {
        int replaced = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[other.length()];
  }

  /** For a claim whose class does not exist, or that names none. */
  static Reason withoutClass(Inventory inventory, Resource claim) {
    String name = claim.text("/spec/storageClassName");
    List<String> classes =
        inventory
            .all("StorageClass")
            .filter(one -> one.text("/provisioner").equals(Inventory.DRIVER))
            .map(Resource::name)
            .toList();
    return new Reason(
        "NO_STORAGE_CLASS",
        "pvc/" + claim.name(),
        (name.isEmpty() ? "the claim names no StorageClass" : "there is no StorageClass " + name)
            + ", and no PersistentVolume matches the claim",
        "create the class, or delete the claim and create it with one of Kurve's classes: "
            + (classes.isEmpty() ? "there is none" : String.join(", ", classes)));
  }
}
