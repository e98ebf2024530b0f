package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.metaserver.maintenance.Family.Member;
import io.kurve.metaserver.maintenance.Family.Snapshot;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random histories of writes, cuts, compaction, sweeps, releases, crashes, clones and purges. */
final class PinModelTest {
  private final Family family = new Family();
  private final Random random = new Random(0);

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("kurve.seeds", 12));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void f25f26TheBucketHoldsWhatFilesAndSnapshotsNeedAndNothingElse(int seed) {
    random.setSeed(seed);
    family.create().makeFile();
    for (int step = 1; step <= 400; step++) {
      act(any(family.members).orElseThrow());
      if (step % 100 == 0) {
        family.verify();
      }
    }
    while (!family.members.isEmpty()) {
      any(family.members).filter(member -> !member.hasClones()).ifPresent(Member::purge);
    }
    assertThat(family.keys("")).isEmpty();
  }

  private void act(Member member) {
    long file = any(List.copyOf(member.files.keySet())).orElseThrow();
    Optional<Snapshot> snapshot = any(member.snapshots);
    switch (random.nextInt(20)) {
      case 0 -> member.makeFile();
      case 1 -> member.truncate(file, random.nextInt(300));
      // Enough slices for a compaction.
      case 2 -> IntStream.range(0, 20).forEach(at -> member.write(file, at * 20, bytes(10)));
      case 3 -> {
        member.rig.upload(bytes(10));
        member.remount();
      }
      case 4 -> member.openPin();
      case 5, 6, 7 -> snapshot.ifPresent(PinModelTest::advance);
      case 8 -> snapshot.filter(one -> !one.hasClones()).ifPresent(Snapshot::release);
      case 9 -> {
        if (family.members.size() < 6 && member.generation() < 3) {
          snapshot.filter(one -> one.closed).ifPresent(Snapshot::cloned);
        }
      }
      case 10 -> {
        if (random.nextInt(3) == 0) {
          member.beginFlattening();
          runSome(member);
          member.crash();
        }
      }
      case 11 -> {
        runSome(member);
        member.crash();
      }
      case 12 -> member.settle();
      case 13 -> {
        if (family.members.size() > 3 && !member.hasClones()) {
          member.purge();
        }
      }
      case 14 -> runSome(member);
      case 15, 16 -> member.writeInline(file, random.nextInt(4) * 100, bytes(100));
      default -> member.write(file, random.nextInt(4) * 100, bytes(100));
    }
  }

  /** The last step repeats an order. */
  private static void advance(Snapshot snapshot) {
    if (snapshot.records.isEmpty()) {
      snapshot.cut();
    } else {
      snapshot.close();
    }
  }

  /** Leaves the background work in the middle of a step. */
  private void runSome(Member member) {
    for (int tasks = random.nextInt(12); tasks > 0; tasks--) {
      member.rig.loop.runNext();
    }
    member.noteFlattened();
  }

  private byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  private <T> Optional<T> any(List<T> all) {
    return all.isEmpty() ? Optional.empty() : Optional.of(all.get(random.nextInt(all.size())));
  }
}
