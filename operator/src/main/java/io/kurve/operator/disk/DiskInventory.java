package io.kurve.operator.disk;

import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurveDisk.Claim;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The devices that the disk agents report, and the KurveDisks. The inventory tells which device
 * each KurveDisk stands for, and which devices may be the same disk. It does no I/O.
 *
 * @param found the devices by site, from the agents that have answered
 * @param objects the KurveDisks of all clusters
 */
public record DiskInventory(Map<String, List<FoundDisk>> found, List<KurveDisk> objects) {

  /** A device, and the site of the agent that sees it. */
  record ObservedDevice(String site, FoundDisk disk) {
    String place() {
      return site + ":" + disk.names().path();
    }

    boolean isInUse() {
      return has(disk, ObstacleKind.MOUNTED);
    }
  }

  boolean answered(KurveDisk disk) {
    return found.containsKey(DiskSites.site(disk));
  }

  /** More than one if the node has several devices of that identity. */
  List<FoundDisk> of(KurveDisk disk) {
    List<FoundDisk> named =
        at(disk, one -> one.names().identity().equals(disk.getSpec().identity()));
    Optional<Claim> claim = DiskOwnership.claim(disk);
    if (claim.isEmpty()) {
      return named.stream()
          .filter(one ->
              at(DiskSites.site(disk))
                  .filter(other -> DiskOwnership.claim(other).isPresent())
                  .noneMatch(other -> of(other).contains(one)))
          .toList();
    }
    String link = claim.get().link();
    if (!claim.get().formatted() || (!named.isEmpty() && !DiskLinks.isByPath(link))) {
      return named;
    }
    // The disk has another name now, or never had one of its own: its store says which it is.
    List<FoundDisk> holders = at(disk, one -> holds(one, claim.get()));
    return holders.size() == 1 ? holders : at(disk, one -> DiskLinks.leadsTo(link, one.names()));
  }

  boolean hasObject(String site, FoundDisk disk) {
    return at(site).anyMatch(object -> of(object).contains(disk));
  }

  /**
   * Where else the disk is known to be, without a test: under its identity on its own node, or with
   * its store.
   */
  List<String> duplicates(KurveDisk disk, FoundDisk now) {
    ObservedDevice own = new ObservedDevice(DiskSites.site(disk), now);
    Stream<String> seen =
        all()
            .filter(other -> !other.equals(own))
            // A node may see the volume of a claim too, which does not make it the node's disk.
            .filter(
                other -> !DiskSites.isOnClaim(disk) || DiskSites.claimAt(other.site()).isPresent())
            .filter(other ->
                (other.site().equals(own.site()) && isNamesake(now, other.disk()))
                    || (now.store().isPresent() && now.store().equals(other.disk().store())))
            .map(ObservedDevice::place);
    Stream<String> recorded =
        objects.stream()
            .filter(other ->
                (DiskSites.isOnClaim(disk) || !answered(other))
                    && DiskOwnership.claim(other).filter(claim -> holds(now, claim)).isPresent())
            .map(other -> "KurveDisk " + Owned.name(other));
    return Stream.concat(seen, recorded).toList();
  }

  /** A KurveDisk of the same identity whose node can't be asked now, and which may be this disk. */
  Optional<KurveDisk> silentNamesake(FoundDisk now, String clusterId) {
    return objects.stream()
        .filter(
            other -> !answered(other) && other.getSpec().identity().equals(now.names().identity()))
        // That one holds a store, which would show on this one.
        .filter(other ->
            DiskOwnership.claim(other)
                .filter(claim ->
                    claim.formatted()
                        && (now.obstacle().isEmpty() || claim.clusterId().equals(clusterId)))
                .isEmpty())
        .findFirst();
  }

  /** The devices of other nodes that only a test can tell from this one, which holds no store. */
  List<ObservedDevice> lookalikes(String site, FoundDisk now) {
    return all()
        .filter(other -> !other.site().equals(site) && other.disk().store().isEmpty())
        .filter(other -> !DiskFiles.isFile(other.disk()))
        .filter(other -> isNamesake(now, other.disk()) || mayBeRenamed(now, other.disk()))
        .toList();
  }

  private static boolean isNamesake(FoundDisk one, FoundDisk other) {
    return one.names().identity().equals(other.names().identity());
  }

  /** Without a WWN, each node may have another name for one disk. */
  private static boolean mayBeRenamed(FoundDisk now, FoundDisk other) {
    if (now.sizeBytes() != other.sizeBytes()
        || now.names().kind() == Kind.UNKNOWN
        || other.names().kind() == Kind.UNKNOWN) {
      return false;
    }
    if (!now.names().wwn().isEmpty() && !other.names().wwn().isEmpty()) {
      return now.names().wwn().equals(other.names().wwn());
    }
    // A dead disk must not hold up all others of its size.
    return !has(other, ObstacleKind.UNREADABLE);
  }

  private static boolean has(FoundDisk disk, ObstacleKind kind) {
    return disk.obstacle().filter(obstacle -> obstacle.kind() == kind).isPresent();
  }

  private static boolean holds(FoundDisk disk, Claim claim) {
    return disk.store().filter(claim::covers).isPresent();
  }

  Stream<ObservedDevice> all() {
    return found.entrySet().stream()
        .flatMap(
            site -> site.getValue().stream().map(disk -> new ObservedDevice(site.getKey(), disk)));
  }

  private Stream<KurveDisk> at(String site) {
    return objects.stream().filter(object -> DiskSites.site(object).equals(site));
  }

  private List<FoundDisk> at(KurveDisk disk, Predicate<FoundDisk> test) {
    return found.getOrDefault(DiskSites.site(disk), List.of()).stream().filter(test).toList();
  }
}
