package io.kurve.diskagent;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.core.metadata.NodeFacts.KernelModule;
import io.kurve.core.metadata.NodeFacts.ModuleState;
import io.kurve.protocol.convert.NodeFactsMessages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeProbeTest {
  private static final String ROOT_MOUNT = "1 0 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\n";

  private final Path proc;

  NodeProbeTest(@TempDir Path proc) throws IOException {
    this.proc = proc;
    write("1/mountinfo", ROOT_MOUNT);
    write("1/root/var/lib/other", "");
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(proc.resolve(name + "/..").normalize());
    Files.writeString(proc.resolve(name), text);
  }

  private NodeFacts facts() throws IOException {
    return new NodeProbe(proc).facts("uid", List.of());
  }

  private void linkDefaultFolderTo(String folder) throws IOException {
    write("1/root" + folder + "/pods/uid/etc-hosts", "");
    Files.createSymbolicLink(proc.resolve("1/root/var/lib/kubelet"), Path.of(folder));
  }

  @Test
  void tellsBuiltInLoadableAndMissingModulesApart() throws IOException {
    write("misc", "229 fuse\n237 loop-control\n");
    write("1/root/dev/fuse", "");
    write("sys/kernel/osrelease", "6.8.0\n");
    write("1/root/usr/lib/modules/6.8.0/modules.dep", "kernel/fs/ext4/ext4.ko.zst:\n");
    Files.createSymbolicLink(proc.resolve("1/root/lib"), Path.of("usr/lib"));
    assertThat(facts().modules())
        .containsExactly(
            new KernelModule("fuse", ModuleState.PRESENT),
            new KernelModule("loop", ModuleState.NO_DEVICE),
            new KernelModule("ext4", ModuleState.LOADABLE),
            new KernelModule("xfs", ModuleState.MISSING));
  }

  @Test
  void theKubeletsOwnSpellingWinsOverALink() throws IOException {
    linkDefaultFolderTo("/var/lib/k0s/kubelet");
    assertThat(facts().kubeletFolder().map(Folder::path)).contains("/var/lib/kubelet");
    write("7/comm", "kubelet\n");
    write("7/cmdline", "kubelet\0--root-dir=/var/lib/k0s/kubelet/\0--v=1\0");
    assertThat(facts().kubeletFolder().map(Folder::path)).contains("/var/lib/k0s/kubelet");
  }

  @Test
  void microk8sIsNotTakenForItsLink() throws IOException {
    String snap = "/var/snap/microk8s/common/var/lib/kubelet";
    linkDefaultFolderTo(snap);
    assertThat(facts().kubeletFolder().map(Folder::path)).contains(snap);
  }

  @Test
  void anEmbeddedKubeletIsFoundByThePodsMount() throws IOException {
    write("1/root/var/lib/kubelet/pods/stale/etc-hosts", "");
    write("1/root/data/k/pods/uid/etc-hosts", "");
    assertThat(facts().kubeletFolder()).isEmpty();
    write("1/mountinfo", ROOT_MOUNT + "2 1 0:9 / /data/k/pods/uid/volumes/x rw - tmpfs tmpfs rw\n");
    assertThat(facts().kubeletFolder().map(Folder::path)).contains("/data/k");
  }

  @Test
  void theStateFolderIsMeasuredWithoutBeingCreated() throws IOException {
    Folder folder = facts().stateFolder();
    assertThat(folder.fileSystem()).isEqualTo("ext4");
    assertThat(folder.totalBytes()).isPositive();
    assertThat(proc.resolve("1/root/var/lib/kurve")).doesNotExist();
  }

  @Test
  void factsAreReadBackFromANoisyLog() throws IOException {
    linkDefaultFolderTo("/data");
    NodeFacts facts = facts();
    assertThat(NodeFactsMessages.fromLog("a warning\n" + NodeFactsMessages.line(facts) + "\n"))
        .isEqualTo(facts);
  }

  @Test
  void aReadOnlySysfsIsReported() throws IOException {
    assertThat(facts().sysfsReadOnly()).isFalse();
    write("1/mountinfo", ROOT_MOUNT + "2 1 0:9 / /sys ro,nosuid - sysfs sysfs rw\n");
    assertThat(NodeFactsMessages.fromLog(NodeFactsMessages.line(facts())).sysfsReadOnly()).isTrue();
  }
}
