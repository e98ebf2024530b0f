package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MetadataCopiesTest {
  private final Rig rig = new Rig();
  private final MetadataCopies copies =
      new MetadataCopies(rig.repository(rig.bucket), rig.cluster.id());

  @Test
  void eachClusterKeepsItsNewestCopies() {
    MetadataCopies others =
        new MetadataCopies(rig.repository(rig.bucket), new MemoryCluster(2).id());
    Rig.assertFails(ErrorCode.NOT_FOUND, "no metadata", () -> others.find(Optional.empty()));
    MetadataCopies.Copy other = others.add(new byte[] {9}, Rig.KEY, 1);
    MetadataCopies.Copy first = copies.add(new byte[] {1}, Rig.KEY, 2);
    MetadataCopies.Copy second = copies.add(new byte[] {2}, Rig.KEY, 2);
    rig.now = rig.now.minus(Rig.WEEK);
    MetadataCopies.Copy third = copies.add(new byte[] {3}, Rig.KEY, 2);

    assertThat(rig.keys(".*")).containsExactly(second.key(), third.key(), other.key());
    assertThat(copies.read(copies.find(Optional.empty()), Rig.KEY, Rig.GIB)).containsExactly(3);
    assertThat(copies.read(copies.find(Optional.of(second.id())), Rig.KEY, Rig.GIB))
        .containsExactly(2);
    Rig.assertFails(
        ErrorCode.NOT_FOUND, second.id().value(), () -> copies.find(Optional.of(first.id())));
    Rig.assertFails(
        ErrorCode.INVALID_ARGUMENT, "--keep", () -> copies.add(new byte[1], Rig.KEY, 0));
  }

  @Test
  void aWrongKeyAndDamageAreRefused() {
    MetadataCopies.Copy older = copies.add(new byte[100], Optional.empty(), 2);
    MetadataCopies.Copy copy = copies.add(new byte[100], Rig.KEY, 2);
    Rig.assertFails(
        ErrorCode.REFUSED, "given key", () -> copies.read(copy, Rig.OTHER_KEY, Rig.GIB));
    Rig.assertFails(
        ErrorCode.REFUSED, "no key", () -> copies.read(copy, Optional.empty(), Rig.GIB));

    rig.forge(copy.key(), content -> content[25] ^= 1);
    Rig.assertFails(
        ErrorCode.BAD_STORE, "fails authentication", () -> copies.read(copy, Rig.KEY, Rig.GIB));
    rig.put(copy.key(), new byte[50]);
    Rig.assertFails(
        ErrorCode.BAD_STORE, older.id().value(), () -> copies.read(copy, Rig.KEY, Rig.GIB));
    rig.forge(older.key(), content -> content[11] ^= 1);
    Rig.assertFails(
        ErrorCode.BAD_STORE, "decompressed", () -> copies.read(older, Optional.empty(), Rig.GIB));
  }

  @Test
  void olderCopiesStayIfTheNewOneCannotBeReadBack() {
    MetadataCopies.Copy first = copies.add(new byte[1], Rig.KEY, 1);
    FaultyBucket losing =
        rig.view().at("GET.*", () -> await(rig.bucket.delete(rig.keys(".*").getLast())));

    Rig.assertFails(
        ErrorCode.BAD_STORE,
        "is missing",
        () ->
            new MetadataCopies(rig.repository(losing), rig.cluster.id())
                .add(new byte[1], Rig.KEY, 1));
    assertThat(rig.keys(".*")).containsExactly(first.key());
  }

  @Test
  void anExportBeyondTheLimitOrTheHeapIsRefused() {
    MetadataCopies.requireFits(1L << 30, 5L << 30);
    Rig.assertFails(
        ErrorCode.NO_SPACE,
        "at most 1 GiB",
        () -> MetadataCopies.requireFits((1L << 30) + 1, Long.MAX_VALUE));
    Rig.assertFails(
        ErrorCode.NO_SPACE, "-Xmx4g", () -> MetadataCopies.requireFits(600L << 20, 2L << 30));
  }
}
