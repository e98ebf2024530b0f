package com.example;

import static io.kurve.core.failure.Stages.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kurve.client.BlockVolume;
import io.kurve.client.cluster.KurveClient;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** Creates a volume, writes a greeting to it, and reads the greeting back. */
public final class HelloVolume {
  private static final long VOLUME_BYTES = 16 << 20;
  private static final int BLOCK_BYTES = 4096;

  private HelloVolume() {}

  public static void main(String[] arguments) {
    if (arguments.length != 4) {
      System.err.println("usage: HelloVolume HOST:PORT[,HOST:PORT] CLUSTER_ID KEY_FILE NEW_VOLUME");
      System.exit(2);
    }
    try {
      List<HostAndPort> mds = Stream.of(arguments[0].split(",")).map(HostAndPort::parse).toList();
      ClusterKey key = ClusterKey.load(Path.of(arguments[2]));
      run(mds, Identity.of(ClusterId.parse(arguments[1]), key, Role.CLIENT), arguments[3]);
    } catch (IllegalArgumentException invalid) {
      System.err.println(invalid.getMessage());
      System.exit(2);
    } catch (KurveException failure) {
      System.err.println(failure.code() + ": " + failure.oneLine());
      System.exit(1);
    }
  }

  private static void run(List<HostAndPort> addresses, Identity identity, String name) {
    try (MdsClient mds = new MdsClient(addresses, identity, MdsClientConfig.defaults());
        KurveClient client =
            new KurveClient(
                identity, "example", mds.metadata(), new CollectorRegistry(), HelloVolume::halt)) {
      // With a new request id, a name that is taken fails, so no data is overwritten.
      String requestId = UUID.randomUUID().toString();
      await(mds.volumes().create(requestId, new NewVolume(name, VOLUME_BYTES, BLOCK_BYTES, false)));

      BlockVolume volume = await(client.open(name, AccessMode.EXCLUSIVE));
      try {
        byte[] greeting = "Hello, Kurve".getBytes(UTF_8);
        await(volume.write(0, ByteBuffer.wrap(greeting)));

        ByteBuffer read = ByteBuffer.allocate(greeting.length);
        await(volume.read(0, read));
        System.out.println(UTF_8.decode(read));
      } finally {
        await(volume.close());
      }
    }
  }

  /** The client calls this when continuing could corrupt data. */
  private static Error halt(String what, Throwable cause) {
    Error fault = new Error(what, cause);
    fault.printStackTrace();
    Runtime.getRuntime().halt(70);
    return fault;
  }
}
