package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.HostAndPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of three disks are lost for good, and come back all the same. */
@Tag("slow")
class LastReplicaTest {
  private static final CopysetKey OLD = new CopysetKey(new CopysetId(7), new CopysetGeneration(1));
  private static final CopysetKey NEXT = new CopysetKey(new CopysetId(7), new CopysetGeneration(2));

  @TempDir Path folder = Path.of("/");
  private ChunkserverWorld world;

  @BeforeEach
  void start() throws Exception {
    world = ChunkserverWorld.ofThree(folder, OLD);
  }

  @AfterEach
  void stop() throws Exception {
    world.close();
  }

  @Test
  @Tag("long")
  void rule15TheLastReplicaGoesOnInANewGenerationAndThoseOfTheOldOneServeNobody() throws Exception {
    for (int n = 0; n < 8; n++) {
      world.write(OLD, 1 + n, 101 + n % 2, n, Samples.filled(1, n));
    }
    int last = ChunkserverWorld.number(world.mds.leader(OLD).orElseThrow()) % 3 + 1;
    ReplicaId survivor = world.mds.replica(last);
    ChunkserverWorld.await("it has all", () -> world.mds.allCaughtUp(OLD));
    List<Lost> both =
        Stream.of(1, 2, 3)
            .filter(n -> n != last)
            .map(n -> new Lost(n, world.mds.replica(n), world.mds.addressOf(n)))
            .toList();
    List<Integer> lost = both.stream().map(Lost::number).toList();
    for (int n : lost) {
      world.stop(n);
      world.mds.forget(n);
    }
    world.mds.supersede(OLD);
    world.command(
        "the last one goes on alone",
        () -> Optional.of(world.commands().succeed(survivor, FakeMds.AUTHORITY, OLD, NEXT)));
    world.write(NEXT, 20, 101, 8, Samples.filled(1, 77));

    world.stop(last);
    world.mds.forget(last);
    world.start(last);
    world.write(NEXT, 21, 102, 9, Samples.filled(1, 78));
    for (int n = 0; n < 8; n++) {
      world.assertReads(NEXT, 101 + n % 2, n, Samples.filled(1, n));
    }
    world.assertReads(NEXT, 101, 8, Samples.filled(1, 77));

    world.mds.silent(true);
    for (Lost one : both) {
      world.start(one.number(), FileDisk.open(world.disk(one.number())), one.address().port());
    }
    // For longer than an election takes.
    long end = System.nanoTime() + Duration.ofSeconds(3).toNanos();
    while (System.nanoTime() < end) {
      for (Lost one : both) {
        assertThat(read(one.address(), one.replica())).isInstanceOf(DataReply.Failed.class);
      }
    }
    world.mds.silent(false);
    for (int n : lost) {
      int before = world.mds.beats(n);
      // Longer than an election takes.
      ChunkserverWorld.await("it runs on", () -> world.mds.beats(n) > before + 30);
    }
    for (int n : lost) {
      ReplicaId back = world.mds.replica(n);
      assertThat(world.mds.report(back).orElseThrow().copysets()).isEmpty();
      assertThat(read(world.mds.addressOf(n), back)).isInstanceOf(DataReply.Failed.class);
    }
    world.assertReads(NEXT, 102, 9, Samples.filled(1, 78));
  }

  private record Lost(int number, ReplicaId replica, HostAndPort address) {}

  private DataReply read(HostAndPort address, ReplicaId replica) {
    return world.askAt(
        address, replica, OLD, 30, Samples.chunk(101), new DataRequest.Read(0, 4096));
  }
}
