package io.kurve.protocol.handshake;

import io.kurve.core.security.CertificateRole;

/** What a process is to the cluster. */
public enum Role {
  CLIENT("client"),
  CHUNKSERVER("chunkserver"),
  MDS("MDS"),
  VOLUME_HOST("volume host"),
  CLI("command line"),
  DISK_AGENT("disk agent");

  private final String text;

  Role(String text) {
    this.text = text;
  }

  /** Whether only servers have this role. A metaserver is a {@link #CLIENT} of volumes. */
  public boolean isServer() {
    return switch (this) {
      case CHUNKSERVER, MDS, DISK_AGENT -> true;
      case CLIENT, VOLUME_HOST, CLI -> false;
    };
  }

  /** Whether the holder of such a certificate may name this role in its Hello. */
  boolean suits(CertificateRole certificate) {
    return switch (certificate) {
      case CHUNKSERVER -> this == CHUNKSERVER;
      case DISK_AGENT -> this == DISK_AGENT;
      case METASERVER -> this == CLIENT;
      case ADMIN, CLIENT -> this == CLIENT || this == CLI;
      case MDS -> this == CLIENT || this == CLI || this == MDS;
      case NODE -> this == CLIENT || this == CLI || this == VOLUME_HOST;
    };
  }

  @Override
  public String toString() {
    return text;
  }
}
