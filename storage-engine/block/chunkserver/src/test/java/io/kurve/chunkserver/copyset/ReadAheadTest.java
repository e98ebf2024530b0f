package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.FilledStore;
import io.kurve.core.disk.Region;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.testkit.disk.SyntheticDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A write's page of checksums is requested when its entry is appended, before it is applied. */
final class ReadAheadTest {
  @AutoClose private final SyntheticDisk disk = new SyntheticDisk(1 << 30);
  private final ChunkStore store = new FilledStore(disk).open();
  private final CopysetStateMachine machine =
      new CopysetStateMachine(
          Samples.COPYSET,
          store,
          control -> store.checkpoint(List.of(control), Set.of()),
          new HaltingFaultHandler(),
          () -> true,
          new LocalPeer(),
          (_, _) -> {});
  private final VolumeId volume = new VolumeId(1);
  private final AttachmentId attachment = new AttachmentId(1);
  private long requests;

  @BeforeEach
  void grantAndCreateTheChunk() {
    Optional<Lineage> lineage = Optional.of(new Lineage(volume, 1, List.of(), Optional.empty()));
    apply(
        new Command.SetGrant(
            Samples.TERM,
            1,
            new ChunkserverCommands.Grant(volume, 1, Set.of(attachment), false, lineage)));
    Command first = write(0, 1);
    assertThat(pagesReadAhead(first)).as("of a chunk that does not exist").isEmpty();
    apply(first);
  }

  @Test
  void onlyPartlyWrittenPagesAreReadAndEachOnce() {
    assertThat(pagesReadAhead(write(1023, 2))).containsExactly(1, 2);
    assertThat(pagesReadAhead(write(1030, 1))).isEmpty();
    assertThat(pagesReadAhead(write(2047, 1))).containsExactly(3);
  }

  @Test
  void afterASnapshotItIsThePageOfTheExtent() {
    Lineage lineage = new Lineage(volume, 2, List.of(1L), Optional.empty());
    apply(new Command.ChangeSnapshots(Samples.TERM, 1, lineage, new SnapshotStep.Cut(1)));
    apply(new Command.ChangeSnapshots(Samples.TERM, 1, lineage, new SnapshotStep.Release(1)));
    Command first = write(3000, 1);
    assertThat(pagesReadAhead(first)).isEmpty();
    apply(first);

    assertThat(pagesReadAhead(write(3001, 1)))
        .as("the first of the second slot")
        .containsExactly(8);
  }

  private Command write(int firstBlock, int count) {
    Command.Origin origin = new Command.Origin(new RequestId(attachment, ++requests, 0), 1, 1);
    return Samples.write(origin, LayeredReplica.address(1, 0), firstBlock, count, 1);
  }

  private void apply(Command command) {
    LogPosition next = new LogPosition(1, machine.applied().index() + 1);
    assertThat(machine.apply(next, CommandCodec.encode(command)))
        .isEqualTo(new CommandReply.Done());
  }

  private List<Integer> pagesReadAhead(Command command) {
    long table = store.layout().checksums().offset();
    List<SyntheticDisk.Meter> pages =
        IntStream.range(0, 16)
            .mapToObj(page -> disk.meter(new Region(table + page * 4096L, 4096)))
            .toList();
    machine.appending(CommandCodec.encode(command));
    return IntStream.range(0, 16)
        .filter(page -> pages.get(page).readAheads().calls() > 0)
        .boxed()
        .toList();
  }
}
