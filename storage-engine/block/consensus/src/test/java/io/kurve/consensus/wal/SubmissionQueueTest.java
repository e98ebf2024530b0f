package io.kurve.consensus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SubmissionQueueTest {
  private static final int SPACE = 4 << 20;
  private static final int LARGE = 512;

  private final SubmissionQueue queue = new SubmissionQueue();

  @Test
  void largeCommitsAloneShareLongFrames() {
    List<Submission> large = commit(LARGE, LARGE, LARGE);
    List<Submission> other = commit(LARGE);

    assertThat(queue.takeFrame(SPACE))
        .containsExactly(large.get(0), large.get(1), large.get(2), other.getFirst());
  }

  @Test
  void aSmallCommitGoesAheadInAShortFrameButTheSmallEndOfALargeOneDoesNot() {
    List<Submission> large = commit(LARGE, LARGE, 4);
    List<Submission> small = commit(4);

    assertThat(queue.takeFrame(SPACE)).containsExactly(large.get(0), small.getFirst());
    assertThat(queue.takeFrame(SPACE)).containsExactly(large.get(1));
    assertThat(queue.takeFrame(SPACE)).containsExactly(large.get(2));
  }

  @Test
  void theSubmissionsOfACommitKeepTheirOrderWhenOnlyALaterOneWouldFit() {
    List<Submission> large = commit(100, LARGE, 4);

    assertThat(queue.takeFrame(200 << 10)).containsExactly(large.getFirst());
    assertThat(queue.first()).isSameAs(large.get(1));
  }

  @Test
  void smallCommitsFillOnlyTheSpaceThatIsLeft() {
    List<Submission> first = commit(200);
    List<Submission> second = commit(200);

    assertThat(queue.takeFrame(300 << 10)).isEqualTo(first);
    assertThat(queue.takeFrame(300 << 10)).isEqualTo(second);
  }

  @Test
  void framesGetLongAgainWhenSmallCommitsStayAway() {
    commit(4);
    commit(IntStream.generate(() -> LARGE).limit(SubmissionQueue.SHORT_FRAMES + 2).toArray());
    for (int frame = 0; frame < SubmissionQueue.SHORT_FRAMES; frame++) {
      assertThat(queue.takeFrame(SPACE)).hasSize(1);
    }

    assertThat(queue.takeFrame(SPACE)).hasSize(3);
  }

  private List<Submission> commit(int... kibibytes) {
    List<Submission> commit =
        IntStream.of(kibibytes)
            .mapToObj(size ->
                WalRecord.ofStore(WalRecord.Type.ENTRY_DATA, ByteBuffer.allocate(size << 10)))
            .map(record -> new Submission(List.of(record), new ReentrantLock().newCondition()))
            .toList();
    queue.add(commit);
    return commit;
  }
}
