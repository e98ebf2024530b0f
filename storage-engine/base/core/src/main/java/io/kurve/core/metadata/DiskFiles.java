package io.kurve.core.metadata;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import java.util.regex.Pattern;

/**
 * How a {@link DiskAgent} lists files as disks (ADR 145). A file's name is its serial number:
 * {@code file-}, the first eight digits of the cluster's id, a dash and a number.
 */
public final class DiskFiles {
  /** The model of a file that exists. */
  public static final String MODEL = "file";

  /** The model of a file that an order to format would create. */
  public static final String PLANNED_MODEL = "planned-file";

  private static final Pattern IDENTITY = Pattern.compile("file-[0-9a-f]{8}-[0-9]+");

  private DiskFiles() {}

  public static String prefix(ClusterId cluster) {
    return "file-" + cluster.toString().substring(0, 8) + "-";
  }

  public static boolean isFile(String identity) {
    return IDENTITY.matcher(identity).matches();
  }

  public static boolean isFile(FoundDisk disk) {
    return isFile(disk.names().identity());
  }

  public static boolean isFileOf(ClusterId cluster, String identity) {
    return isFile(identity) && identity.startsWith(prefix(cluster));
  }

  public static boolean isPlanned(FoundDisk disk) {
    return isFile(disk) && disk.model().equals(PLANNED_MODEL);
  }
}
