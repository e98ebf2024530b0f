package io.kurve.protocol.convert;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.core.metadata.NodeFacts.KernelModule;
import io.kurve.core.metadata.NodeFacts.ModuleState;
import io.kurve.protocol.v1.NodeFactsRecord;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A node's facts as one line of a pod's log: {@code kurve-node-facts-1 BASE64 end}. The last word
 * shows that the line is complete.
 */
public final class NodeFactsMessages {
  private static final String FORM = "kurve-node-facts-1 %s end";
  private static final Pattern LINE = Pattern.compile(FORM.formatted("(\\S+)"));

  private NodeFactsMessages() {}

  public static String line(NodeFacts facts) {
    NodeFactsRecord.Builder message =
        NodeFactsRecord.newBuilder()
            .setSysfsReadOnly(facts.sysfsReadOnly())
            .setStateFolder(encode(facts.stateFolder()))
            .setDisks(DiskMessages.disks(facts.disks()));
    facts.kubeletFolder().ifPresent(folder -> message.setKubeletFolder(encode(folder)));
    for (KernelModule module : facts.modules()) {
      message.addModules(
          NodeFactsRecord.ModuleRecord.newBuilder()
              .setName(module.name())
              .setState(module.state().name()));
    }
    return FORM.formatted(Base64.getEncoder().encodeToString(message.build().toByteArray()));
  }

  /**
   * @throws IllegalArgumentException if the log has no line that this version can read
   */
  public static NodeFacts fromLog(String log) {
    Matcher line = LINE.matcher(log);
    if (!line.find()) {
      throw new IllegalArgumentException("the log has no complete result");
    }
    try {
      NodeFactsRecord message =
          NodeFactsRecord.parseFrom(Base64.getDecoder().decode(line.group(1)));
      return new NodeFacts(
          message.getModulesList().stream()
              .map(module ->
                  new KernelModule(module.getName(), ModuleState.valueOf(module.getState())))
              .toList(),
          message.hasKubeletFolder()
              ? Optional.of(decode(message.getKubeletFolder()))
              : Optional.empty(),
          decode(message.getStateFolder()),
          DiskMessages.disks(message.getDisks()),
          message.getSysfsReadOnly());
    } catch (InvalidProtocolBufferException | KurveException e) {
      throw new IllegalArgumentException("the result in the log is damaged", e);
    }
  }

  private static NodeFactsRecord.FolderRecord encode(Folder folder) {
    return NodeFactsRecord.FolderRecord.newBuilder()
        .setPath(folder.path())
        .setFileSystem(folder.fileSystem())
        .setWritable(folder.writable())
        .setShared(folder.shared())
        .setTotalBytes(folder.totalBytes())
        .setFreeBytes(folder.freeBytes())
        .setObjection(folder.objection().orElse(""))
        .build();
  }

  private static Folder decode(NodeFactsRecord.FolderRecord folder) {
    return new Folder(
        folder.getPath(),
        folder.getFileSystem(),
        folder.getWritable(),
        folder.getShared(),
        folder.getTotalBytes(),
        folder.getFreeBytes(),
        Optional.of(folder.getObjection()).filter(text -> !text.isEmpty()));
  }
}
