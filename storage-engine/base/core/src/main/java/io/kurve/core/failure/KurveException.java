package io.kurve.core.failure;

import io.kurve.core.metadata.HostAndPort;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An error as users meet it. The message is one line that names the object and the cause; the cure
 * is one line that says what to do.
 */
public final class KurveException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The cure for a replica or store that is lost, until there is a tool that rebuilds it. */
  public static final String GO_ON_WITHOUT_IT =
      "leave the disk as it is: its copysets keep serving while a majority of their"
          + " replicas remains, and are rebuilt on other disks if any are available (see `kurve"
          + " cluster status`)";

  private final ErrorCode code;
  private final String cure;
  private final transient @Nullable HostAndPort leader;
  private final @Nullable BucketFault bucketFault;

  public KurveException(ErrorCode code, String message, String cure) {
    this(code, message, cure, null);
  }

  public KurveException(ErrorCode code, String message, String cure, @Nullable Throwable cause) {
    this(
        code,
        message,
        cure,
        cause,
        null,
        cause instanceof KurveException known ? known.bucketFault : null);
  }

  private KurveException(
      ErrorCode code,
      String message,
      String cure,
      @Nullable Throwable cause,
      @Nullable HostAndPort leader,
      @Nullable BucketFault bucketFault) {
    super(message, cause);
    this.code = code;
    this.cure = cure;
    this.leader = leader;
    this.bucketFault = bucketFault;
  }

  /**
   * @param leader who is to be asked, as far as it is known
   */
  public static KurveException notLeader(
      String message, String cure, Optional<HostAndPort> leader) {
    return new KurveException(ErrorCode.NOT_LEADER, message, cure, null, leader.orElse(null), null);
  }

  /** An error that has the result as its cause has the same fault. */
  public KurveException with(BucketFault fault) {
    return new KurveException(code, text(), cure, getCause(), leader, fault);
  }

  public Optional<BucketFault> bucketFault() {
    return Optional.ofNullable(bucketFault);
  }

  public ErrorCode code() {
    return code;
  }

  public String text() {
    String message = getMessage();
    return message == null ? code.name() : message;
  }

  public String cure() {
    return cure;
  }

  /** Whom to ask instead, with NOT_LEADER, if that is known. */
  public Optional<HostAndPort> leader() {
    return Optional.ofNullable(leader);
  }

  /** Cause and cure in one line. */
  public String oneLine() {
    return cure.isEmpty() ? text() : text() + " — " + cure;
  }
}
