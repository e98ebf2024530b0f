package io.kurve.csi.call;

import io.grpc.Status;
import io.kurve.core.failure.KurveException;

/** A refusal with the code that the specification has for it. */
public final class CsiException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final Status.Code code;

  /**
   * @param text names the object and the cause
   */
  public CsiException(Status.Code code, String text, String cure) {
    super(text + " — " + cure);
    this.code = code;
  }

  public CsiException(Status.Code code, KurveException cause) {
    super(cause.oneLine(), cause);
    this.code = code;
  }

  public static CsiException of(KurveException failure) {
    return new CsiException(
        switch (failure.code()) {
          case INVALID_ARGUMENT -> Status.Code.INVALID_ARGUMENT;
          case NOT_FOUND -> Status.Code.NOT_FOUND;
          case ALREADY_EXISTS -> Status.Code.ALREADY_EXISTS;
          case ATTACHED_ELSEWHERE, IN_USE, FENCED, UNSUPPORTED, KEY_UNAVAILABLE ->
              Status.Code.FAILED_PRECONDITION;
          case NO_SPACE -> Status.Code.RESOURCE_EXHAUSTED;
          // To side-cars these two mean: it may have happened, ask again.
          case NOT_LEADER, UNAVAILABLE, UNKNOWN_OUTCOME, OVERLOAD -> Status.Code.UNAVAILABLE;
          case DEADLINE_EXCEEDED -> Status.Code.DEADLINE_EXCEEDED;
          case REFUSED -> Status.Code.PERMISSION_DENIED;
          case DATA_LOST, BAD_STORE, INTERNAL -> Status.Code.INTERNAL;
        },
        failure);
  }

  /** Refuses a request that lacks a field. */
  public static void require(boolean present, String field) {
    if (!present) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "the request has no " + field,
          "set that field in the request");
    }
  }

  public Status.Code code() {
    return code;
  }
}
