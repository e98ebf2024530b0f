package io.kurve.cli.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.object.BucketFault;
import java.util.Comparator;
import java.util.Optional;

/** Traces a failed call to S3 back to the object store and the Secret in the cluster's spec. */
record BucketCauses(Inventory inventory, Resource cluster) {
  /** Returns other problems unchanged. */
  Reason explain(Reason problem) {
    return BucketFault.in(problem.text())
        .flatMap(fault -> storeOf(fault).map(store -> explain(problem, fault, store)))
        .orElse(problem);
  }

  private Optional<Resource> storeOf(BucketFault fault) {
    String url = fault.url().replaceFirst("\\?.*", "") + "/";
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

  private Reason explain(Reason problem, BucketFault fault, Resource store) {
    String name = store.text("/name");
    return switch (fault.kind()) {
      case UNAVAILABLE ->
          new Reason(
              "OBJECT_STORE_UNAVAILABLE",
              problem.object(),
              "object store " + name + " is unavailable: " + problem.text(),
              // Only the message knows whether a certificate is to blame.
              problem.cure().contains("private CA")
                  ? "put the server's certificate authority into the caSecret of the object store"
                  : "start the S3 server at %s, or restore the network path from the pods to it; Kurve then continues by itself"
                      .formatted(store.text("/endpoint")));
      case DENIED ->
          new Reason(
              "OBJECT_STORE_DENIED",
              problem.object(),
              "object store " + name + " refuses the keys: " + problem.text(),
              store.has("/credentialsSecret")
                  ? newKeys(store.text("/credentialsSecret"))
                  : "give the object store a credentialsSecret, or correct the pods' AWS variables");
    };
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
