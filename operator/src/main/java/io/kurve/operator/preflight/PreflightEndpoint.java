package io.kurve.operator.preflight;

import io.kurve.core.failure.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves checks on the pod's loopback address, which the plugin reaches with {@code kubectl exec}
 * (ADR 147). A request has one argument on each line, and ends with a zero byte.
 */
public final class PreflightEndpoint {
  private static final Logger LOG = LoggerFactory.getLogger(PreflightEndpoint.class);

  /** Also in kubectl-kurve. */
  private static final int PORT = 7441;

  private static final int MAX_CHECKS_AT_ONCE = 4;
  private static final int MAX_REQUEST_BYTES = 4096;
  private static final int REQUEST_TIMEOUT_MILLIS = 10_000;

  private final Semaphore checks = new Semaphore(MAX_CHECKS_AT_ONCE);
  private final Surveyor surveyor;

  private PreflightEndpoint(Surveyor surveyor) {
    this.surveyor = surveyor;
  }

  /** Serves until the process ends. */
  public static void start(ProbePods pods) throws IOException {
    start(new ServerSocket(PORT, 0, InetAddress.ofLiteral("127.0.0.1")), pods);
  }

  /** Serves until the socket is closed. */
  static void start(ServerSocket listener, Surveyor surveyor) {
    PreflightEndpoint endpoint = new PreflightEndpoint(surveyor);
    // The extra thread tells further callers that the others are busy.
    for (int i = 0; i <= MAX_CHECKS_AT_ONCE; i++) {
      Thread.ofPlatform().daemon().name("preflight-" + i).start(() -> endpoint.serve(listener));
    }
  }

  private void serve(ServerSocket listener) {
    try {
      while (!listener.isClosed()) {
        try (Socket caller = listener.accept()) {
          caller.setSoTimeout(REQUEST_TIMEOUT_MILLIS);
          caller
              .getOutputStream()
              .write(answer(arguments(caller.getInputStream())).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
          LOG.info("a preflight connection ended early: {}", e.toString());
          // A lasting failure to accept must not keep a processor busy.
          Thread.sleep(Duration.ofSeconds(1));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static List<String> arguments(InputStream in) throws IOException {
    byte[] request = new byte[MAX_REQUEST_BYTES];
    for (int length = 0; length < request.length && in.read(request, length, 1) == 1; length++) {
      if (request[length] == 0) {
        return new String(request, 0, length, StandardCharsets.UTF_8).lines().toList();
      }
    }
    throw new IOException("the request is incomplete or too long");
  }

  private String answer(List<String> arguments) throws InterruptedException {
    if (!checks.tryAcquire()) {
      return PreflightCommand.failure(
          ErrorCode.OVERLOAD,
          "the operator is running " + MAX_CHECKS_AT_ONCE + " checks already",
          "try again in a few minutes");
    }
    try {
      return PreflightCommand.answer(arguments, surveyor);
    } finally {
      checks.release();
    }
  }
}
