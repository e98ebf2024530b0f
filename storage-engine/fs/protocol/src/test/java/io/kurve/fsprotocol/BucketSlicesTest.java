package io.kurve.fsprotocol;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ClusterId;
import io.kurve.core.object.Bucket;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class BucketSlicesTest {
  private final InMemoryObjectStore objects = new InMemoryObjectStore();
  private final String prefix =
      BucketSlices.prefix(
          Bucket.parse("http://s3/data/team"), new ClusterId(new UUID(0, 1)), new UUID(0, 2));
  private final BucketSlices slices = new BucketSlices(objects, prefix);
  private final SliceId slice = SliceId.newBuilder().setId(0x1ff).setToken(-2).build();

  @Test
  void theKeyOfASliceNeverChanges() {
    await(slices.put(slice, ByteBuffer.allocate(1)));

    assertThat(await(objects.list("", "", 9)))
        .containsExactly(
            "team/00000000-0000-0000-0000-000000000001/00000000-0000-0000-0000-000000000002/ff/00000000000001ff-fffffffffffffffe");
  }

  @Test
  void f15OtherObjectsAreNeitherListedNorEndTheListing() {
    await(slices.put(slice, ByteBuffer.allocate(1)));
    for (String other : List.of("00/note", "01/0000000000000002-0000000000000000", "owner")) {
      await(objects.put(prefix + other, ByteBuffer.allocate(1)));
    }

    assertThat(await(slices.list(Optional.empty(), 1))).containsExactly(slice);
    assertThat(await(slices.list(Optional.of(slice), 1))).isEmpty();
  }
}
