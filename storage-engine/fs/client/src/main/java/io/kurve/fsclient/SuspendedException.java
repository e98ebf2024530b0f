package io.kurve.fsclient;

/** The mount was suspended during a call. Do not answer the kernel: the successor does. */
public final class SuspendedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  SuspendedException() {
    super("the mount is suspended for a hand-over", null, false, false);
  }
}
