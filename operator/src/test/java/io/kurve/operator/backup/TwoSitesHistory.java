package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.KurveRestore.Promote;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One seed's history of two sites, and the checks on it.
 *
 * <pre>
 *   both sites change ─► the user promotes, or restores ─► more faults ─► the faults stop
 *                                                          ─► the user does what the status says
 * </pre>
 */
final class TwoSitesHistory implements SecondSite.Observer {
  static final String BATCH_DIES = "second site: a batch dies";
  static final String PROMOTION_DURING_BATCH = "  a batch is running";

  private static final List<String> NAMESPACES = List.of("shop", "blog");
  private static final List<String> CLAIMS = List.of("data-0", "data-1", "wal");
  private static final int MAX_USER_STEPS = 40;
  private static final Pattern COMMAND =
      Pattern.compile("`kubectl --namespace (\\S+) (\\w+) (\\w+)/([^ `]+) ?([^`]*)`");
  private static final Pattern FAILED = Pattern.compile("restore site-(\\w+)-(\\S+) has failed");
  private static final Pattern FOREIGN = Pattern.compile("claim (\\w+)/(\\S+) exists, and");

  private final Random random;
  private final boolean isStandby;
  private final FirstSite first;
  private final SecondSite second;
  private final List<String> events = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();

  /** The claims that a search has shown to the restore. */
  private final Set<ClaimName> listed = new TreeSet<>();

  /** The claims whose data the user has knowingly given up. */
  private final Set<ClaimName> givenUp = new HashSet<>();

  private final Set<ClaimName> deletedChildren = new HashSet<>();
  private final Set<ClaimName> retried = new HashSet<>();

  /** The backups that were unavailable when the user asked for the promotion. */
  private final Set<String> goneBeforePromotion = new HashSet<>();

  private final Set<String> sharedBackups = new HashSet<>();
  private final SortedMap<ClaimName, FoundBackup> restored = new TreeMap<>();
  private boolean hasRestore;
  private boolean isFirstSiteLost;
  private boolean isBucketLost;

  TwoSitesHistory(long seed, KubernetesSerialization json) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    isStandby = random.nextInt(4) > 0;
    Set<String> grouped = random.nextBoolean() ? Set.of("shop") : Set.of("shop", "blog");
    first = new FirstSite(grouped);
    KurveRestore restore = new KurveRestore();
    restore.setMetadata(new ObjectMeta());
    restore.getMetadata().setNamespace("kurve-system");
    restore.getMetadata().setName("site");
    restore.getMetadata().setUid("uid");
    restore.getMetadata().setAnnotations(new HashMap<>());
    restore.setSpec(spec(null));
    second = new SecondSite(restore, first, json, this);
    events.add(
        (isStandby ? "a standby" : "a restore") + ", with groups in " + new TreeSet<>(grouped));
  }

  private KurveRestore.Spec spec(@Nullable Promote promote) {
    return new KurveRestore.Spec(
        "kurve",
        "offsite",
        null,
        new KurveRestore.Source(null, null, null, null, NAMESPACES, null, null),
        null,
        isStandby ? new KurveRestore.Standby("15m") : null,
        promote);
  }

  List<String> events() {
    return events;
  }

  /** Returns the violations. */
  List<String> run() {
    second.killsOperator = () -> random.nextInt(25) == 0 && note("the operator restarts");
    for (int claim = 0; claim < 3; claim++) {
      createClaim(anyClaim());
    }
    NAMESPACES.forEach(this::backUp);
    hasRestore = isStandby;
    second.publishHolds();
    steps(5 + random.nextInt(40));
    if (isStandby && random.nextInt(3) == 0) {
      beginUpdate();
    }
    isFirstSiteLost = random.nextInt(3) > 0 && note("the first site is lost");
    if (isStandby && random.nextInt(3) == 0) {
      loseBucket();
    }
    if (random.nextInt(4) == 0) {
      note("first site: delete the newest backup of each claim");
      first.claims().forEach(first::deleteNewestBackup);
    }
    hasRestore = true;
    if (isStandby && random.nextInt(4) == 0) {
      checkAlert();
    } else if (isStandby) {
      promote(random.nextInt(3) == 0 ? Promote.Newest : Promote.Now);
      if (random.nextInt(3) == 0) {
        destroyVolumeDuringPromotion();
      }
    }
    steps(random.nextInt(12));
    if (random.nextInt(4) == 0) {
      loseBucket();
    }
    stopFaults();
    findWayOut();
    return violations;
  }

  /** Batches are short, so a disaster would seldom meet one by chance. */
  private void beginUpdate() {
    settle();
    NAMESPACES.forEach(this::backUp);
    second.repeatJobs();
    for (int pass = 0; pass < 12 && !second.hasRunningBatch(); pass++) {
      second.pass(random::nextBoolean);
      noteStatus();
    }
  }

  private void destroyVolumeDuringPromotion() {
    second.pass(() -> false);
    if (isFollowing() || second.children.isEmpty()) {
      return;
    }
    ClaimName claim = any(List.copyOf(second.children.keySet()));
    if (second.destroyVolume(claim)) {
      note("second site: the volume of " + claim + " is destroyed during the promotion");
    }
  }

  private void stopFaults() {
    note("the faults stop");
    second.killsOperator = () -> false;
    second.stalled.clear();
    first.isBucketUp = !isBucketLost;
  }

  /** A standby that raises no alert is promoted without any further step. */
  private void checkAlert() {
    stopFaults();
    settle();
    boolean isPromotable = condition(KurveRestore.PROMOTABLE).orElseThrow().holds();
    promote(Promote.Now);
    settle();
    if (isPromotable
        && !isBucketLost
        && (isFollowing()
            || entries()
                .anyMatch(entry ->
                    entry.applied() != null
                        && entry.wanted() != null
                        && entry.phase() != Phase.Completed))) {
      violated("alert: the standby said that it could be promoted");
    }
  }

  private boolean note(String event) {
    return events.add(event);
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private ClaimName anyClaim() {
    return new ClaimName(random.nextInt(4) == 0 ? "blog" : "shop", any(CLAIMS));
  }

  private void steps(int count) {
    for (int step = 0; step < count; step++) {
      if (!isFirstSiteLost) {
        changeFirstSite(anyClaim());
      }
      if (hasRestore) {
        changeSecondSite(anyClaim());
        for (int pass = random.nextInt(5); pass > 0; pass--) {
          second.pass(() -> random.nextInt(4) > 0);
          noteStatus();
        }
        if (random.nextInt(4) > 0) {
          second.repeatJobs();
        }
      }
    }
  }

  private void changeFirstSite(ClaimName claim) {
    switch (random.nextInt(24)) {
      case 0, 1 -> {
        if (!first.claims().contains(claim) || random.nextInt(3) == 0) {
          createClaim(claim);
        }
      }
      case 2 -> {
        note("first site: grow " + claim);
        first.grow(claim);
      }
      case 3 -> {
        note("first site: delete " + claim);
        first.delete(claim);
      }
      case 4 -> {
        note("first site: the namespace goes, and only " + claim + " is in it for the next run");
        first.claims().stream()
            .filter(other -> other.namespace().equals(claim.namespace()))
            .forEach(first::delete);
        createClaim(claim);
      }
      case 5 -> {
        if (random.nextInt(3) == 0) {
          note("first site: delete the newest backup of " + claim);
          first.deleteNewestBackup(claim);
        }
      }
      default -> backUp(claim.namespace());
    }
  }

  private void createClaim(ClaimName claim) {
    boolean isShared = random.nextInt(4) == 0;
    note("first site: create " + (isShared ? "shared " : "") + claim);
    first.create(claim, isShared);
  }

  private void backUp(String namespace) {
    note("first site: back up " + namespace);
    for (FoundBackup pruned :
        first.backUp(namespace, () -> random.nextInt(10) == 0 && note("  one backup fails"))) {
      if (entries().anyMatch(entry -> needs(entry, pruned))) {
        violated("lease: backup " + pruned.id() + " is pruned while the restore needs it");
      }
    }
    first.claims().stream()
        .flatMap(claim -> first.backupsOf(claim).stream())
        .filter(backup -> backup.kind().isShared())
        .forEach(backup -> sharedBackups.add(backup.id()));
  }

  private boolean needs(KurveRestore.ClaimEntry entry, FoundBackup backup) {
    String id = "\"id\":\"" + backup.id() + "\"";
    boolean isWanted = entry.wanted() != null && entry.wanted().contains(id);
    boolean isApplied = entry.applied() != null && entry.applied().contains(id);
    return entry.phase() != Phase.Completed
        && entry.wanted() != null
        && (backup.kind().isShared() ? isWanted || isApplied : isWanted && !isApplied);
  }

  private void changeSecondSite(ClaimName claim) {
    switch (random.nextInt(30)) {
      case 0, 1, 2, 3 -> {
        if (mayDeploy()) {
          note("second site: deploy " + claim);
          second.deploy(claim);
        }
      }
      case 4 -> deleteChild(claim);
      case 5 -> deleteClaim(claim);
      case 6 -> {
        note("second site: delete namespace " + claim.namespace());
        CLAIMS.forEach(name -> deleteClaim(new ClaimName(claim.namespace(), name)));
      }
      case 7, 8 -> {
        note("second site: the copies of " + claim + " fail");
        second.stalled.add(claim);
      }
      case 9 -> {
        note("the bucket is down");
        first.isBucketUp = false;
      }
      case 10, 11, 12, 13 -> {
        note("the bucket and the copies recover");
        first.isBucketUp = !isBucketLost;
        second.stalled.clear();
      }
      case 14 -> {
        if (random.nextInt(10) == 0) {
          loseBucket();
        }
      }
      case 15, 16 -> obey();
      case 17 -> second.refusal(claim).ifPresent(this::obey);
      case 18 -> {
        if (first.isBucketUp) {
          note("six hours pass, and the leases that no search renews expire");
          first.leases.clear();
          settle();
        }
      }
      case 19, 20, 21, 22 -> {
        boolean losesLog = random.nextBoolean();
        if (second.killBatches(losesLog)) {
          note(BATCH_DIES + (losesLog ? ", and its log is lost" : ""));
        }
      }
      default -> {}
    }
  }

  /** The user of a restore may deploy earlier than the manual says. */
  private boolean mayDeploy() {
    return isStandby
        || second.hasHolds()
        || condition("ClaimsCreated").filter(Condition::holds).isPresent();
  }

  private void loseBucket() {
    note("the bucket is lost");
    isBucketLost = true;
    first.isBucketUp = false;
  }

  private void promote(Promote request) {
    note("user: promote " + request);
    if (second.hasRunningBatch()) {
      note(PROMOTION_DURING_BATCH);
    }
    sharedBackups.stream()
        .filter(id -> isBucketLost || !first.has(id))
        .forEach(goneBeforePromotion::add);
    second.restore.setSpec(spec(request));
  }

  private void deleteChild(ClaimName claim) {
    if (second.children.remove(claim) != null) {
      note("user: delete the KurveRestore of " + claim);
      deletedChildren.add(claim);
    }
  }

  /** Deleting a claim gives its data up only if the claim is restored, or is left out for good. */
  private void deleteClaim(ClaimName claim) {
    if (second.claims.remove(claim) != null) {
      note("user: delete claim " + claim);
      if (restored.containsKey(claim)
          || (!isFollowing()
              && entryOf(claim).filter(entry -> entry.wanted() == null).isPresent())) {
        givenUp.add(claim);
      }
    }
  }

  private boolean isFollowing() {
    return isStandby && status().map(KurveRestore.Status::promotionStarted).isEmpty();
  }

  private Optional<KurveRestore.Status> status() {
    return Optional.ofNullable(second.restore.getStatus());
  }

  private Stream<KurveRestore.ClaimEntry> entries() {
    return status().map(KurveRestore.Status::claims).orElse(List.of()).stream();
  }

  private Optional<KurveRestore.ClaimEntry> entryOf(ClaimName claim) {
    return entries()
        .filter(entry -> claim.equals(new ClaimName(entry.namespace(), entry.name())))
        .findFirst();
  }

  private Optional<Condition> condition(String type) {
    return status().map(KurveRestore.Status::conditions).orElse(List.of()).stream()
        .filter(condition -> condition.type().equals(type))
        .findFirst();
  }

  private String message() {
    return condition(Condition.READY).map(Condition::message).orElse("");
  }

  private void noteStatus() {
    String line = "    status: " + Restores.phaseOf(second.restore) + ", " + message();
    if (!events.reversed().stream()
        .filter(event -> event.startsWith("    status"))
        .findFirst()
        .equals(Optional.of(line))) {
      note(line);
    }
  }

  private void settle() {
    second.repeatJobs();
    for (int pass = 0; pass < 12; pass++) {
      second.pass(() -> true);
      noteStatus();
      if (pass == 3) {
        second.repeatJobs();
      }
    }
  }

  private void findWayOut() {
    for (int step = 0; step < MAX_USER_STEPS; step++) {
      settle();
      if (!obey()) {
        break;
      }
    }
    if (entries().findAny().isEmpty() && message().matches(".*(unreachable|has no backup).*")) {
      return; // Nothing has reached the second site, and the status says why.
    }
    if (Restores.phaseOf(second.restore) != Phase.Completed) {
      violated("way out: the restore stays at: " + message());
      return;
    }
    for (KurveRestore.ClaimEntry entry : entries().toList()) {
      String name = entry.namespace() + "/" + entry.name();
      if (entry.phase() != Phase.Completed
          && (!message().contains(name)
              || condition("ClaimsCreated").orElseThrow().message().contains("all claims exist"))) {
        violated("way out: the status hides that claim " + name + " is not restored");
      }
    }
    for (ClaimName claim : listed) {
      second.deploy(claim);
      if (!second.isBound(claim) && entryOf(claim).isPresent()) {
        violated("way out: claim " + claim + " never gets a volume");
      }
    }
  }

  /** Takes the step that the status names, and returns whether there is one. */
  private boolean obey() {
    Matcher failed = FAILED.matcher(message());
    Matcher foreign = FOREIGN.matcher(message());
    List<String> commands = COMMAND.matcher(message()).results().map(MatchResult::group).toList();
    if (failed.find() && retried.add(new ClaimName(failed.group(1), failed.group(2)))) {
      deleteChild(new ClaimName(failed.group(1), failed.group(2)));
    } else if (foreign.find()) {
      deleteClaim(new ClaimName(foreign.group(1), foreign.group(2)));
    } else if (!commands.isEmpty()) {
      obey(any(commands));
    } else {
      return false;
    }
    return true;
  }

  private void obey(String command) {
    note("user: " + command);
    MatchResult words = COMMAND.matcher(command).results().findFirst().orElseThrow();
    switch (words.group(2) + " " + words.group(3)) {
      case "patch kurverestore" -> promote(Promote.Now);
      case "delete pvc" -> deleteClaim(new ClaimName(words.group(1), words.group(4)));
      case "delete kurverestore" -> {
        String[] name = words.group(4).split("-", 3);
        deleteChild(new ClaimName(name[1], name[2]));
      }
      case "annotate kurverestore" -> {
        String[] annotation = words.group(5).split("=", 2);
        String[] name = annotation[1].split("/", 2);
        second.restore.getMetadata().getAnnotations().put(annotation[0], annotation[1]);
        givenUp.add(new ClaimName(name[0], name[1]));
      }
      default -> throw new AssertionError("the user does not know " + command);
    }
  }

  @Override
  public void promoting(List<FoundBackup> backups) {
    note("  the operator promotes " + backups.stream().map(FoundBackup::id).toList());
    first
        .groupOf(backups.getFirst())
        .forEach((claim, member) -> {
          boolean comes =
              member.kind().isShared()
                  ? !goneBeforePromotion.contains(member.id())
                  : backups.stream().anyMatch(one -> one.id().equals(member.id()));
          if (!comes && !givenUp.contains(claim) && !hasLeftAtBothSites(claim)) {
            violated("whole group: the group is promoted without " + claim);
          }
        });
  }

  /** The user has deleted the claim's data here, and the newest group lacks the claim. */
  private boolean hasLeftAtBothSites(ClaimName claim) {
    return deletedChildren.contains(claim)
        && entryOf(claim).filter(entry -> entry.phase() != Phase.Skipped).isEmpty();
  }

  @Override
  public void bound(ClaimName claim, FoundBackup backup) {
    note("  claim " + claim + " is bound to " + backup.id());
    restored.put(claim, backup);
    if (!FirstSite.claimOf(backup).equals(claim)) {
      violated("R1: claim " + claim + " has another claim's data");
    }
    if (backup.isGrouped()
        && restored.values().stream()
            .anyMatch(other ->
                other.series().equals(backup.series()) && !other.group().equals(backup.group()))) {
      violated("R1: the claims of " + claim.namespace() + " have different instants");
    }
  }

  @Override
  public void startedEmpty(ClaimName claim) {
    note("  claim " + claim + " starts empty");
    // A backup that no search has found is given up by the promotion, or came after the restore.
    boolean isUnsearched = entries().findAny().isEmpty();
    boolean hasBackup =
        (isFollowing() || isUnsearched)
            ? !first.backupsOf(claim).isEmpty()
            : listed.contains(claim);
    if (hasBackup && !givenUp.contains(claim)) {
      violated("empty volume: claim " + claim + " has a backup");
    }
  }

  @Override
  public void listed(List<ClaimSearch.Found> claims) {
    claims.stream()
        .map(found -> new ClaimName(found.namespace(), found.name()))
        .filter(claim -> entryOf(claim).isPresent())
        .forEach(listed::add);
  }

  @Override
  public void violated(String rule) {
    note("VIOLATED " + rule);
    violations.add(rule);
  }
}
