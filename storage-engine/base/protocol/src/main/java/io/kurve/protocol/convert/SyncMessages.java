package io.kurve.protocol.convert;

import io.kurve.core.metadata.VolumeSync;
import io.kurve.protocol.v1.FinishedSyncs;
import io.kurve.protocol.v1.WantedSyncs;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What a node and the MDS exchange about the syncs before snapshots. */
public final class SyncMessages {
  private SyncMessages() {}

  public static FinishedSyncs finished(String host, Map<Long, VolumeSync.Result> results) {
    FinishedSyncs.Builder message = FinishedSyncs.newBuilder().setHost(host);
    results.forEach((ticket, result) -> message.putProblems(ticket, result.problem()));
    return message.build();
  }

  public static Map<Long, VolumeSync.Result> finished(FinishedSyncs message) {
    Map<Long, VolumeSync.Result> results = new TreeMap<>();
    message
        .getProblemsMap()
        .forEach((ticket, problem) -> results.put(ticket, new VolumeSync.Result(problem)));
    return results;
  }

  public static WantedSyncs wanted(List<VolumeSync.Task> tasks) {
    WantedSyncs.Builder message = WantedSyncs.newBuilder();
    for (VolumeSync.Task task : tasks) {
      message.addTasks(
          WantedSyncs.Task.newBuilder()
              .setTicket(task.ticket())
              .setVolumeName(task.volumeName())
              .setAttachmentId(task.attachment().value()));
    }
    return message.build();
  }

  public static List<VolumeSync.Task> wanted(WantedSyncs message) {
    return message.getTasksList().stream()
        .map(task ->
            new VolumeSync.Task(
                task.getTicket(), task.getVolumeName(), Ids.attachment(task.getAttachmentId())))
        .toList();
  }
}
