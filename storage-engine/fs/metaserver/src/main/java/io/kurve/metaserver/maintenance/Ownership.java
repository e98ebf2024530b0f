package io.kurve.metaserver.maintenance;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.ObjectStore;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.RandomSource;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.OwnerRecord;
import io.kurve.metaserver.records.v1.OwnerRecord.Token;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a copy of the cluster from deleting the original's objects (F15, ADR 095). The object
 * "owner" in the prefix holds a token. Each start and each renewal makes a new one:
 *
 * <pre>
 *   read "owner" --> did this journal make it? -- yes --> journal a new token --> PUT "owner"
 *                                              +- no ---> delete nothing
 * </pre>
 *
 * A copy lacks the tokens that the original has made since. Call the methods on the event loop.
 */
public final class Ownership {
  private static final Duration RENEWAL = Duration.ofSeconds(30);
  private static final Pattern TOKEN = Pattern.compile("(\\p{XDigit}{16})-(\\d{1,18})\n");
  private static final int LONGEST_TOKEN_BYTES = 64;
  private static final int DELETIONS_AT_ONCE = 100;

  /** The PUT of an earlier start may arrive late, so its tokens stay valid. */
  private static final int REMEMBERED_STARTS = 64;

  /** The prefix of a file system in its bucket. */
  public record Prefix(String fileSystem, ObjectStore objects, String start) {
    String ownerKey() {
      return start + "owner";
    }
  }

  private final Namespace namespace;
  private final Prefix prefix;
  private final EventLoop loop;
  private final long start;
  private long count;
  private Optional<String> written = Optional.empty();
  private long writtenAtNanos;
  private CompletionStage<Boolean> latest = CompletableFuture.completedStage(true);

  public Ownership(Namespace namespace, Prefix prefix, EventLoop loop, RandomSource random) {
    this.namespace = namespace;
    this.prefix = prefix;
    this.loop = loop;
    this.start = random.nextLong();
  }

  /** A step of a task. Renewing also when idle makes every copy out of date soon. */
  CompletionStage<Boolean> renewIfDue() {
    return isFresh() ? CompletableFuture.completedStage(false) : confirm().thenApply(_ -> false);
  }

  /** Must precede each batch of deletions. Fails with REFUSED if another cluster is the owner. */
  public CompletionStage<Boolean> confirm() {
    return inTurn(() ->
        read()
            .thenComposeAsync(
                found ->
                    isFresh() && found.equals(written)
                        ? CompletableFuture.completedStage(true)
                        : replace(found),
                loop));
  }

  /** Takes the prefix from whichever cluster owns it. */
  CompletionStage<Boolean> adopt() {
    return inTurn(() -> replace(Optional.empty()));
  }

  /** Deletes all objects; "owner" last, so that an interrupted purge is still protected. */
  public CompletionStage<Void> emptyPrefix() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    emptyPrefix(done);
    return done;
  }

  private void emptyPrefix(CompletableFuture<Void> done) {
    var _ =
        confirm()
            .thenCompose(_ -> prefix.objects().list(prefix.start(), "", DELETIONS_AT_ONCE))
            .thenCompose(keys -> {
              List<String> others =
                  keys.stream().filter(key -> !key.equals(prefix.ownerKey())).toList();
              return RepeatingTask.all(
                      (others.isEmpty() ? keys : others).stream().map(prefix.objects()::delete))
                  .thenApply(_ -> !others.isEmpty());
            })
            .whenCompleteAsync(
                (more, failure) -> {
                  if (failure != null) {
                    done.completeExceptionally(failure);
                  } else if (more) {
                    emptyPrefix(done);
                  } else {
                    done.complete(null);
                  }
                },
                loop);
  }

  private boolean isFresh() {
    return written.isPresent() && loop.nanoTime() - writtenAtNanos < RENEWAL.toNanos();
  }

  private CompletionStage<Boolean> inTurn(Supplier<CompletionStage<Boolean>> work) {
    latest = latest.exceptionally(_ -> false).thenComposeAsync(_ -> work.get(), loop);
    return latest;
  }

  private CompletionStage<Optional<String>> read() {
    return prefix
        .objects()
        .get(prefix.ownerKey(), 0, LONGEST_TOKEN_BYTES)
        .thenApply(bytes -> Optional.of(StandardCharsets.US_ASCII.decode(bytes).toString()))
        .exceptionallyCompose(failure ->
            Namespace.hasCode(failure, ErrorCode.NOT_FOUND)
                ? CompletableFuture.completedStage(Optional.empty())
                : CompletableFuture.failedStage(failure));
  }

  /** The token is durable before the bucket has it, so that a crash cannot disown the prefix. */
  private CompletionStage<Boolean> replace(Optional<String> found) {
    written = Optional.empty();
    Token next = Token.newBuilder().setStart(start).setCount(++count).build();
    String text = HexFormat.of().toHexDigits(start) + "-" + count + "\n";
    return namespace
        .transact(records -> journal(records, found, next))
        .thenCompose(owned -> {
          if (!owned) {
            throw ownedElsewhere();
          }
          return prefix
              .objects()
              .put(prefix.ownerKey(), ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)));
        })
        .thenApplyAsync(
            _ -> {
              written = Optional.of(text);
              writtenAtNanos = loop.nanoTime();
              return true;
            },
            loop);
  }

  private static boolean journal(Records records, Optional<String> found, Token next) {
    List<Token> made =
        records
            .get(Table.OWNER.key(), OwnerRecord.parser())
            .map(OwnerRecord::getTokensList)
            .orElse(List.of());
    if (found.isPresent() && made.stream().noneMatch(last -> covers(last, found.get()))) {
      return false;
    }
    // The token in the bucket must stay known, however many starts fail to replace it.
    List<Token> earlier =
        made.stream()
            .filter(last -> last.getStart() != next.getStart())
            .sorted(Comparator.comparing(last -> !covers(last, found.orElse(""))))
            .limit(REMEMBERED_STARTS)
            .toList();
    records.transaction().useReserve();
    records.put(
        Table.OWNER.key(), OwnerRecord.newBuilder().addTokens(next).addAllTokens(earlier).build());
    return true;
  }

  private static boolean covers(Token last, String text) {
    Matcher token = TOKEN.matcher(text);
    return token.matches()
        && HexFormat.fromHexDigitsToLong(token.group(1)) == last.getStart()
        && Long.parseLong(token.group(2)) <= last.getCount();
  }

  private KurveException ownedElsewhere() {
    return new KurveException(
        ErrorCode.REFUSED,
        "another copy of this cluster owns the prefix "
            + prefix.start()
            + " in the bucket, so this cluster deletes no objects there",
        "if the other copy is gone for good, run `kurve fs adopt "
            + prefix.fileSystem()
            + "`; a file system that is being purged cannot be adopted");
  }
}
