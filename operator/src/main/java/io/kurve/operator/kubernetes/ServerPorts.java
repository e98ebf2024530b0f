package io.kurve.operator.kubernetes;

/** The ports that a cluster's pods listen on. */
public final class ServerPorts {
  public static final int MDS = 7400;
  public static final int AGENT = 7420;
  static final int ETCD_CLIENT = 2379;
  static final int ETCD_PEER = 2380;
  static final int CHUNKSERVER_DATA = 7410;
  static final int CHUNKSERVER_CONTROL = 7411;
  static final int METASERVER = 7450;

  private ServerPorts() {}
}
