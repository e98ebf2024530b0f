package io.kurve.csi.call;

import io.grpc.Status;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.csi.v1.Topology;
import java.util.Optional;

/** The names by which Kubernetes knows this driver and what is its. They never change. */
public final class Driver {

  public static final String NAME = VolumeHandle.CSI_DRIVER;

  /** Any volume is reached from every node that has the plug-in, and from no other. */
  public static final Topology REACH =
      Topology.newBuilder().putLabels(NAME + "/attaches", "true").build();

  /** In a publish context: the number of the publication, never that of an attachment. */
  public static final String PUBLICATION = "publication";

  private static final String NODE = "node/";

  private Driver() {}

  /**
   * @param host the node's name, which is its volume host's too
   */
  public static String nodeId(String host) {
    return NODE + host;
  }

  /** Empty when no plug-in of ours has given that id. */
  public static Optional<String> hostOf(String nodeId) {
    return nodeId.startsWith(NODE) && nodeId.length() > NODE.length()
        ? Optional.of(nodeId.substring(NODE.length()))
        : Optional.empty();
  }

  /**
   * @throws CsiException NOT_FOUND when no plug-in of ours has given that id
   */
  public static String requireHost(String nodeId) {
    return hostOf(nodeId)
        .orElseThrow(() ->
            new CsiException(
                Status.Code.NOT_FOUND,
                "no Kurve node plug-in has the id " + nodeId,
                "`kubectl get csinodes -o yaml` shows the node ids"));
  }

  public static boolean reaches(Topology nodes) {
    return nodes.getLabelsMap().entrySet().containsAll(REACH.getLabelsMap().entrySet());
  }

  /**
   * @throws CsiException INVALID_ARGUMENT when there is none, NOT_FOUND when it is none of ours
   */
  public static VolumeHandle handle(String text) {
    CsiException.require(!text.isEmpty(), "volume id");
    return VolumeHandle.parse(text)
        .orElseThrow(() ->
            new CsiException(
                Status.Code.NOT_FOUND,
                "no Kurve volume has the handle " + text,
                "`kubectl get kurvevolumes -o wide` shows the handles"));
  }
}
