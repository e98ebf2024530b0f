package io.kurve.fsclient.lease;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsclient.lease.LeaseRig.Holder;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.FileReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Three mounts race on a few names. Whatever a mount would answer itself must be current. */
final class LeaseModelTest {
  private static final List<String> NAMES = List.of("a", "b", "c");

  private final LeaseRig rig = new LeaseRig();
  private final List<Holder> holders = List.of(rig.mount(), rig.mount(), rig.mount());
  private final List<Long> inodes = new ArrayList<>(List.of(ROOT_INODE));
  private final Random random = new Random(Long.getLong("kurve.leases.seed", 1));
  private int comparisons;

  @Test
  void f35WhatAMountHasCachedIsCurrent() {
    rig.delay =
        () -> Duration.ofNanos(1 + random.nextInt(random.nextInt(5) == 0 ? 50_000_000 : 1_000_000));
    holders.getFirst().lifetimeMillis = 1250;
    holders.getLast().maxLeases = 8;
    for (int round = 0; round < Integer.getInteger("kurve.leases.rounds", 600); round++) {
      List<Holder> callers = new ArrayList<>(holders);
      Collections.shuffle(callers, random);
      CompletableFuture<Boolean> reconnected = new CompletableFuture<>();
      if (random.nextInt(8) == 0) {
        callers.removeLast().connected = reconnected;
      }
      if (random.nextInt(30) == 0) {
        rig.failOver();
      }
      List<CompletableFuture<FileReply>> calls = new ArrayList<>();
      for (int call = 0; call < 12; call++) {
        calls.add(
            random.nextInt(4) > 0
                ? any(callers).send(read())
                : (random.nextInt(4) == 0 ? any(callers) : callers.getFirst()).send(change()));
      }
      for (CompletableFuture<FileReply> call : calls) {
        long inode = rig.await(call).getAttributes().getInode();
        if (inode != 0 && !inodes.contains(inode)) {
          inodes.add(inode);
        }
      }
      holders.forEach(holder -> inodes.forEach(inode -> compare(holder, inode)));
      if (inodes.size() > 6) {
        inodes.subList(1, inodes.size() - 5).clear();
      }
      reconnected.complete(true);
      rig.loop.advance(Duration.ofMillis(random.nextInt(2500)));
    }
    assertThat(comparisons).as("answers from the caches").isGreaterThan(5000);
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String place() {
    return "parent: %d name: '%s'".formatted(any(inodes), any(NAMES));
  }

  private String read() {
    return switch (random.nextInt(3)) {
      case 0 -> "lookup { %s }".formatted(place());
      case 1 -> "open { inode: %d }".formatted(any(inodes));
      default ->
          "read_directory { inode: %d after_cookie: %d limit: %d }"
              .formatted(any(inodes), any(List.of(0, 0, 3)), any(List.of(3, 9)));
    };
  }

  private String change() {
    return switch (random.nextInt(8)) {
      case 0, 1 -> "make { %s mode: %d }".formatted(place(), any(List.of(040755, 040755, 0100644)));
      case 2 -> "link { %s inode: %d }".formatted(place(), any(inodes));
      case 3 -> "remove { %s directory: %b }".formatted(place(), random.nextBoolean());
      case 4 ->
          "set_attributes { inode: %d mode: %d }".formatted(any(inodes), random.nextInt(0777));
      case 5 -> "set_xattr { inode: %d name: 'user.a' value: 'b' }".formatted(any(inodes));
      default ->
          "rename { %s new_parent: %d new_name: '%s' flags: %d }"
              .formatted(place(), any(inodes), any(NAMES), any(List.of(0, 0, 2, 4)));
    };
  }

  private void compare(Holder holder, long inode) {
    holder
        .cache
        .attributes(inode)
        .ifPresent(cached ->
            same(cached, holder.current("open { inode: %d }".formatted(inode)).getAttributes()));
    for (String name : NAMES) {
      holder
          .cache
          .find(inode, copyFromUtf8(name))
          .ifPresent(cached ->
              same(
                  cached,
                  holder
                      .current("lookup { parent: %d name: '%s' }".formatted(inode, name))
                      .getAttributes()
                      .getInode()));
    }
    String list = "read_directory { inode: %d limit: 9 }".formatted(inode);
    holder
        .cache
        .list(LeaseRig.parse(list).getReadDirectory())
        .ifPresent(cached -> same(entries(cached), entries(holder.current(list).getDirectory())));
  }

  private static List<String> entries(DirectoryPage page) {
    return page.getEntriesList().stream()
        .map(one -> one.getCookie() + one.getName().toStringUtf8() + one.getAttributes().getInode())
        .toList();
  }

  private void same(Object cached, Object current) {
    assertThat(cached).as("a cached answer").isEqualTo(current);
    comparisons++;
  }
}
