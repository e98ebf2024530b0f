package io.kurve.core.failure;

/** The failures of a call to S3 that have a reason of their own in the cluster's status. */
public enum BucketFault {
  /** The server does not answer, or fails. */
  UNAVAILABLE,
  /** The server does not accept the keys. */
  DENIED
}
