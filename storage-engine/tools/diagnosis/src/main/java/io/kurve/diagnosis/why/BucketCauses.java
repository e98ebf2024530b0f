package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.text.ShellWord;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Traces a failed call to S3 back to the object store and the Secret in the cluster's spec. */
record BucketCauses(Inventory inventory, Resource cluster) {
  private static final Pattern URL = Pattern.compile("https?://\\S*[\\w/]");

  /**
   * Returns other problems unchanged. The MDS relays these three from other servers, with S3's
   * answer in them, so their remedy is only quoted.
   */
  Reason explain(Reason problem) {
    String report = Quote.of(problem.text() + " — " + problem.cure());
    Cause cause =
        switch (problem.code()) {
          case "OBJECT_STORE_UNAVAILABLE" -> unavailable(storeOf(problem), report);
          case "OBJECT_STORE_DENIED" -> denied(storeOf(problem), report);
          case "FILE_SYSTEM_PROBLEM" ->
              new Cause(
                  report,
                  "see `kurve fs info %s` and the log of its metaserver"
                      .formatted(ShellWord.of(problem.object())));
          default -> new Cause(problem.text(), problem.cure());
        };
    return cause.as(problem.code(), problem.object());
  }

  /** An older plugin lists no file systems. Any address in the report has to do then. */
  private Optional<Resource> storeOf(Reason problem) {
    List<String> buckets =
        inventory.answersOf(cluster).stream()
            .flatMap(answers -> answers.fileSystems(problem.object()))
            .map(one -> one.text("/s3"))
            .distinct()
            .toList();
    return (buckets.size() == 1
            ? buckets.stream()
            : URL.matcher(problem.text()).results().map(MatchResult::group))
        .flatMap(url -> storeAt(url).stream())
        .findFirst();
  }

  private Optional<Resource> storeAt(String bucket) {
    String url = bucket.replaceFirst("\\?.*", "") + "/";
    return cluster
        .list("/spec/objectStores")
        .filter(store -> url.startsWith(urlOf(store)))
        .max(Comparator.comparingInt(store -> urlOf(store).length()));
  }

  private static String urlOf(Resource store) {
    return "%s/%s/%s/"
        .formatted(store.text("/endpoint"), store.text("/bucket"), store.text("/prefix"))
        .replaceAll("(?<!:)/+", "/");
  }

  private static Cause unavailable(Optional<Resource> store, String report) {
    return new Cause(
        title(store) + " is unavailable: " + report,
        "start the S3 server%s, or restore the network path from the pods to it; a private CA needs the store's caSecret, and a proxy needs spec.proxy; Kurve then continues by itself"
            .formatted(store.map(found -> " at " + found.text("/endpoint")).orElse("")));
  }

  private Cause denied(Optional<Resource> store, String report) {
    return new Cause(title(store) + " refuses the keys: " + report, keysRemedy(store));
  }

  /**
   * For a claim that was refused, which has no status reason to tell what is wrong with the store.
   */
  Optional<String> checksOf(String name) {
    return cluster
        .list("/spec/objectStores")
        .filter(store -> store.text("/name").equals(name))
        .findFirst()
        .map(store ->
            "check that the bucket %s exists and that the pods reach it; if its keys are refused, %s"
                .formatted(urlOf(store), keysRemedy(Optional.of(store))));
  }

  private static String title(Optional<Resource> store) {
    return store.map(found -> "object store " + found.text("/name")).orElse("the bucket");
  }

  private String keysRemedy(Optional<Resource> store) {
    return store
        .filter(found -> found.has("/credentialsSecret"))
        .map(found -> newKeys(found.text("/credentialsSecret")))
        .orElse("give the object store a credentialsSecret, or correct the pods' AWS variables");
  }

  /** The shell refuses the command while a key is unset. An old token would not fit new keys. */
  private String newKeys(String secret) {
    return ("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in your shell to keys that may read, write,"
            + " list and delete, and run `kubectl --namespace %s patch secret %s --patch \"stringData:"
            + " {AWS_ACCESS_KEY_ID: '${AWS_ACCESS_KEY_ID:?}', AWS_SECRET_ACCESS_KEY:"
            + " '${AWS_SECRET_ACCESS_KEY:?}', AWS_SESSION_TOKEN: '${AWS_SESSION_TOKEN:-}'}\"`;"
            + " the pods have the keys within two minutes")
        .formatted(inventory.kurveNamespace(), secret);
  }
}
