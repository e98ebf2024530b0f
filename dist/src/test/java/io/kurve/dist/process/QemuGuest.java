package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** One QEMU process, which runs the guest of {@code src/test/migration} in software emulation. */
final class QemuGuest {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Slow enough for the guest to write many times while its memory is copied. */
  private static final int MIGRATION_BYTES_PER_SECOND = 16 << 20;

  /** On a fast machine, the guest changes its memory faster than the limited migration copies. */
  private static final int MAX_LIMITED_PASSES = 10;

  private static final int LAST_PASS_MILLISECONDS = 30_000;

  /**
   * Not a multiple of 256 KiB. With such a size, QEMU 7.2's emulation misses changed pages during a
   * migration, and the guest then hangs, also with a plain file as its disk.
   */
  private static final String MEMORY = "262152K";

  private final Path image;
  private final Path folder;
  private final Shell.Running qemu;

  /**
   * @param image the folder with the kernel and the initrd
   */
  private QemuGuest(Path image, String device, String... more) throws IOException {
    this.image = image;
    this.folder = Files.createTempDirectory(image, "qemu");
    List<String> command =
        new ArrayList<>(
            List.of(
                "qemu-system-x86_64 -nodefaults -no-reboot -display none -accel tcg -cpu Nehalem"
                    .split(" ")));
    command.addAll(List.of("-m", MEMORY));
    command.addAll(List.of("-kernel", image.resolve("kernel").toString()));
    command.addAll(List.of("-initrd", image.resolve("initrd").toString()));
    command.addAll(List.of("-append", "console=ttyS0 quiet panic=-1 mitigations=off"));
    command.addAll(List.of("-drive", "file=" + device + ",format=raw,if=virtio,cache=none"));
    command.addAll(List.of("-serial", "stdio", "-serial", listener("stop")));
    command.addAll(List.of("-qmp", listener("qmp")));
    command.addAll(List.of(more));
    this.qemu = Shell.start(command.toArray(String[]::new));
  }

  static QemuGuest boot(Path image, String device) throws IOException {
    return new QemuGuest(image, device);
  }

  /** Ends this process, and returns the one that runs the guest on the other device. */
  QemuGuest migrateTo(String device) throws Exception {
    QemuGuest target = new QemuGuest(image, device, "-incoming", "defer");
    Map<String, String> channel = Map.of("uri", "unix:" + target.folder.resolve("migration"));
    // QEMU makes the serial port's socket after the monitor's.
    target.await("QEMU listens", () -> Files.exists(target.folder.resolve("stop")));
    target.execute("migrate-incoming", channel);
    execute("migrate-set-parameters", Map.of("max-bandwidth", MIGRATION_BYTES_PER_SECOND));
    execute("migrate", channel);
    await(
        "the migration is complete",
        () -> {
          JsonNode progress = execute("query-migrate", Map.of());
          assertThat(progress.get("status").asText()).as("%s", progress).isNotEqualTo("failed");
          if (progress.at("/ram/dirty-sync-count").asInt() > MAX_LIMITED_PASSES) {
            execute("migrate-set-parameters", Map.of("downtime-limit", LAST_PASS_MILLISECONDS));
          }
          return progress.get("status").asText().equals("completed");
        });
    System.out.println("the migration's memory: " + execute("query-migrate", Map.of()).get("ram"));
    qemu.process().destroy();
    awaitExit();
    return target;
  }

  /** Waits until the guest has written and verified this often in this process. */
  void awaitRounds(int count) throws Exception {
    await(
        "the guest has verified its files " + count + " times",
        () -> console().lines().filter(line -> line.startsWith("verified")).count() >= count);
  }

  void shutDown() throws Exception {
    try (SocketChannel port = connect("stop")) {
      port.write(UTF_8.encode("\n"));
      assertThat(awaitExit()).contains("shut down");
    }
  }

  private String awaitExit() throws Exception {
    String console = Shell.await(qemu).ok().out();
    assertThat(console).doesNotContain("I/O error", "EXT4-fs error", "panic");
    return console;
  }

  private void await(String what, Deadline.Condition condition) throws Exception {
    Deadline.await(
        what,
        () -> {
          if (!qemu.process().isAlive()) {
            throw new AssertionError("QEMU has ended: " + Shell.await(qemu));
          }
          return condition.holds();
        });
  }

  private String console() throws IOException {
    return UTF_8.decode(ByteBuffer.wrap(Files.readAllBytes(qemu.out()))).toString();
  }

  private JsonNode execute(String command, Map<String, ?> arguments) throws IOException {
    try (SocketChannel monitor = connect("qmp")) {
      BufferedReader replies = new BufferedReader(Channels.newReader(monitor, UTF_8));
      request(monitor, replies, Map.of("execute", "qmp_capabilities"));
      return request(monitor, replies, Map.of("execute", command, "arguments", arguments));
    }
  }

  private static JsonNode request(
      SocketChannel monitor, BufferedReader replies, Map<String, ?> request) throws IOException {
    monitor.write(ByteBuffer.wrap(JSON.writeValueAsBytes(request)));
    // The other lines are the greeting and events.
    for (String line = replies.readLine(); line != null; line = replies.readLine()) {
      JsonNode reply = JSON.readTree(line);
      assertThat(reply.has("error")).as("%s: %s", request, line).isFalse();
      if (reply.has("return")) {
        return reply.get("return");
      }
    }
    throw new AssertionError("QEMU has not answered " + request);
  }

  private String listener(String name) {
    return "unix:" + folder.resolve(name) + ",server=on,wait=off";
  }

  private SocketChannel connect(String name) throws IOException {
    return SocketChannel.open(UnixDomainSocketAddress.of(folder.resolve(name)));
  }
}
