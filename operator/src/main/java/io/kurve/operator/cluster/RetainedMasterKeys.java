package io.kurve.operator.cluster;

import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.api.MasterKeySpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.reconcile.ClusterSecret;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps a master key that has left the spec in the MDS's pods while volumes use the key. The
 * cluster's Secret records where each key is, never the key itself. A key is forgotten only when no
 * MDS has it, because a volume can get the key until then.
 */
final class RetainedMasterKeys {
  private static final String ITEM = "master-key-sources";

  /**
   * @param unused whether the MDS has said so since the key left the spec
   */
  record KeySource(MasterKeySpec key, boolean unused) {}

  private final OperatorContext context;
  private final ClusterSecret secret;
  private final List<MasterKeySpec> specified;
  private List<KeySource> removed;

  RetainedMasterKeys(OperatorContext context, ClusterSecret secret, ClusterSpec spec) {
    this.context = context;
    this.secret = secret;
    this.specified = spec.allMasterKeys();
    this.removed =
        secret
            .text(ITEM)
            .lines()
            .map(line ->
                context.client().getKubernetesSerialization().unmarshal(line, KeySource.class))
            .filter(source ->
                specified.stream().noneMatch(key -> key.name().equals(source.key().name())))
            .toList();
  }

  /** The keys that the MDS is to have. */
  List<MasterKeySpec> mounted() {
    return Stream.concat(specified.stream(), retained())
        .sorted(Comparator.comparing(MasterKeySpec::name))
        .toList();
  }

  private Stream<MasterKeySpec> retained() {
    return removed.stream().filter(source -> !source.unused()).map(KeySource::key);
  }

  /** Call this before any MDS gets a new key. */
  void save() {
    String text =
        Stream.concat(specified.stream().map(key -> new KeySource(key, false)), removed.stream())
            .map(context.client().getKubernetesSerialization()::asJson)
            .collect(Collectors.joining("\n"));
    if (!text.equals(secret.text(ITEM))) {
      secret.put(context, Map.of(ITEM, text));
    }
  }

  /** Asks the MDS which of the removed keys are in use. Returns the condition if one is. */
  Optional<Finding> review(Engine engine, boolean podsMatchSpec) {
    if (removed.isEmpty()) {
      return Optional.empty();
    }
    Answer.orNoneIfUnsupported(Answer.of(engine.volumes().masterKeys()))
        .ifPresent(keys -> {
          Set<String> used =
              keys.stream()
                  .filter(key -> !key.volumesByVersion().isEmpty())
                  .map(key -> key.name().toString())
                  .collect(Collectors.toSet());
          removed =
              removed.stream()
                  .filter(source ->
                      used.contains(source.key().name()) || !source.unused() || !podsMatchSpec)
                  .map(source -> new KeySource(source.key(), !used.contains(source.key().name())))
                  .toList();
          save();
        });
    return retained()
        .findFirst()
        .map(key ->
            Finding.not(
                Reason.MasterKeyUnusable,
                "master key %s is not in spec.masterKeys, but volumes still use it, so the MDS keeps it — add the key to the spec again, or delete and purge those volumes and their snapshots; keep its Secret until then"
                    .formatted(key.name())));
  }
}
