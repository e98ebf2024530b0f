package io.kurve.dist;

import io.kurve.blockdev.host.VolumeHostMain;
import io.kurve.blockdev.keeper.KeeperMain;
import io.kurve.chunkserver.server.ChunkserverMain;
import io.kurve.cli.KurveCli;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.IoFailures;
import io.kurve.core.failure.KurveException;
import io.kurve.core.telemetry.Tracer;
import io.kurve.csi.CsiMain;
import io.kurve.diskagent.DiskAgentMain;
import io.kurve.diskagent.NodeProbeMain;
import io.kurve.mds.MdsMain;
import io.kurve.metaserver.server.MetaserverMain;
import io.kurve.operator.OperatorMain;
import io.kurve.playground.FolderWatch;
import io.kurve.protocol.observability.GrpcLogs;
import io.kurve.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** The one entry: the first argument chooses the server, or it is a command for people. */
public final class Kurve {
  private Kurve() {}

  public static void main(String[] arguments) throws Exception {
    // Otherwise the metrics library loads OpenTelemetry, and asks it for a span at every
    // observation.
    System.setProperty("io.prometheus.otelExemplars", "inactive");
    String role = arguments.length == 0 ? "" : arguments[0];
    String[] rest =
        arguments.length == 0 ? arguments : Arrays.copyOfRange(arguments, 1, arguments.length);
    switch (role) {
      case "mds", "chunkserver", "metaserver", "volume-host", "disk-agent", "csi", "operator" -> {
        GrpcLogs.intoTheLog();
        if (!List.of(rest).contains("--help")) {
          HeapCollector.start();
        }
      }
      default -> GrpcLogs.onlyFaults();
    }
    FolderWatch.begin(role);
    switch (role) {
      case "mds" -> MdsMain.main(rest, startTelemetry(role));
      case "chunkserver" -> ChunkserverMain.main(rest, startTelemetry(role));
      case "volume-host" -> VolumeHostMain.run(rest, Telemetry.ofThisProcess(role)::start);
      case "keeper" -> KeeperMain.run(rest, Telemetry.ofThisProcess(role)::start);
      case "metaserver" -> serve(role, MetaserverMain::run, rest);
      case "disk-agent" -> serve(role, (words, _) -> DiskAgentMain.run(words), rest);
      case "csi" -> serve(role, CsiMain::run, rest);
      case "operator" -> serve(role, (words, _) -> OperatorMain.run(words), rest);
      case "node-probe" -> {
        serve(role, (words, _) -> NodeProbeMain.run(words), rest);
        System.exit(ExitCode.OK.number());
      }
      // In one JVM, the servers' shutdown hooks would wait for each other until they time out.
      case "rehearse" -> Runtime.getRuntime().halt(TrainingRun.run(Path.of(rest[0])));
      default -> System.exit(KurveCli.run(arguments));
    }
  }

  private static Tracer startTelemetry(String role) {
    return Telemetry.ofThisProcess(role).start();
  }

  private interface Server {
    void run(List<String> arguments, Tracer tracer) throws IOException, InterruptedException;
  }

  private static void serve(String role, Server server, String[] arguments)
      throws InterruptedException {
    try {
      server.run(List.of(arguments), startTelemetry(role));
    } catch (KurveException refusal) {
      System.err.println("kurve " + role + ": " + refusal.oneLine());
      System.exit(ExitCode.of(refusal.code()).number());
    } catch (IOException failed) {
      System.err.println("kurve " + role + ": can't start: " + IoFailures.oneLine(failed));
      System.exit(ExitCode.of(failed).number());
    }
  }
}
