package io.kurve.objectstore;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.object.Bucket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.ExpirationStatus;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.LifecycleRuleFilter;

/** Judges what a bucket's lifecycle rules and versioning do to the objects below a prefix. */
record LifecycleRules(Bucket bucket, String prefix, List<LifecycleRule> rules) {
  private String noncurrentRule() {
    return """
    {"ID":"kurve-noncurrent","Status":"Enabled","Filter":{"Prefix":"%s"},\
    "NoncurrentVersionExpiration":{"NoncurrentDays":7},\
    "Expiration":{"ExpiredObjectDeleteMarker":true}}\
    """
        .formatted(bucket.prefix().isEmpty() ? prefix : bucket.prefix());
  }

  static boolean isArchive(@Nullable String storageClass) {
    return "GLACIER".equals(storageClass) || "DEEP_ARCHIVE".equals(storageClass);
  }

  List<Reason> warnings(boolean versioned) {
    // Kurve's objects have no tags.
    List<LifecycleRule> enabled =
        rules.stream()
            .filter(rule -> rule.status() == ExpirationStatus.ENABLED && !needsTags(rule))
            .toList();
    List<Reason> warnings = new ArrayList<>();
    enabled.stream()
        .filter(rule -> prefix.startsWith(prefixOf(rule)) || prefixOf(rule).startsWith(prefix))
        .filter(rule -> expires(rule) || archives(rule))
        .findFirst()
        .ifPresent(rule ->
            warnings.add(
                new Reason(
                    "BUCKET_LIFECYCLE",
                    bucket.name(),
                    "lifecycle rule '%s' of bucket %s %s objects in %s that are still in use"
                        .formatted(
                            Objects.requireNonNullElse(rule.id(), ""),
                            bucket.name(),
                            expires(rule) ? "deletes" : "archives",
                            prefix),
                    "remove the rule, or limit it to other prefixes")));
    if (versioned
        && enabled.stream()
            .noneMatch(rule ->
                prefix.startsWith(prefixOf(rule)) && rule.noncurrentVersionExpiration() != null)) {
      warnings.add(
          new Reason(
              "BUCKET_VERSIONED",
              bucket.name(),
              "bucket "
                  + bucket.name()
                  + " has versioning, so deleted and replaced objects keep their space",
              "unless the bucket has one, add a lifecycle rule that expires only noncurrent versions and delete markers; never add Days or Date to it, even if the server asks for them, because that deletes live data: "
                  + noncurrentRule()));
    }
    return warnings;
  }

  private static boolean expires(LifecycleRule rule) {
    return rule.expiration() != null
        && (rule.expiration().date() != null
            || Objects.requireNonNullElse(rule.expiration().days(), 0) > 0);
  }

  private static boolean archives(LifecycleRule rule) {
    return rule.transitions().stream().anyMatch(move -> isArchive(move.storageClassAsString()));
  }

  private static boolean needsTags(LifecycleRule rule) {
    LifecycleRuleFilter filter = rule.filter();
    return filter != null
        && (filter.tag() != null || (filter.and() != null && !filter.and().tags().isEmpty()));
  }

  @SuppressWarnings("deprecation") // Buckets still have rules in the form without a filter.
  private static String prefixOf(LifecycleRule rule) {
    return Optional.ofNullable(rule.filter())
        .map(filter -> filter.and() == null ? filter.prefix() : filter.and().prefix())
        .orElse(Objects.requireNonNullElse(rule.prefix(), ""));
  }
}
