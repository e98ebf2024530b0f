package io.kurve.csi.tool;

import io.grpc.Status;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Use;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The options of a mount, one in each element, in the order in which they take effect. */
public record MountOptions(List<String> all) {

  /** An SELinux context has commas inside its quotes. */
  private static final Pattern ONE = Pattern.compile("(?:[^,\"]|\"[^\"]*\"|\")+");

  private static final String NUMBER = "=\\+?(0[xX][0-9a-fA-F]+|[0-9]+)";

  /** What mount(8) and the kernel take for any file system. */
  private static final Pattern GENERIC =
      anyOf(
          """
          ro rw defaults async sync dirsync silent loud nofail _netdev symfollow nosymfollow seclabel
          (no)?(atime|diratime|relatime|strictatime|lazytime|dev|exec|suid|mand|iversion|auto)
          (no)?(user|users|owner|group) r?(private|shared|slave|unbindable) [xX]-.+ loop
          (user|comment|helper|uhelper|context|fscontext|defcontext|rootcontext|smackfs[a-z]+)=.*
          """);

  /**
   * The ext4 options of Linux 5.8 and later, including those that only some of these versions have.
   */
  private static final Pattern EXT4 =
      anyOf(
          """
          bsddf minixdf bsdgroups sysvgroups nouid32 debug oldalloc orlov noload norecovery nobh bh
          abort i_version stripe# resuid# resgid# sb# commit# min_batch_time# max_batch_time#
          journal_dev# journal_path=.+ journal_async_commit journal_ioprio# inode_readahead_blks#
          (no)?(grpid|user_xattr|acl|journal_checksum|quota|delalloc|warn_on_error|mblk_io_submit)
          (no)?(block_validity|dioread_nolock|discard|barrier|auto_da_alloc|init_itable|reservation)
          (barrier|auto_da_alloc|init_itable)# errors=(continue|remount-ro|panic) dioread_lock
          data=(journal|ordered|writeback) data_err=(abort|ignore) (usr|grp|prj)quota (usr|grp)jquota=.*
          jqfmt=vfs(old|v0|v1) dax(=.+)? debug_want_extra_isize# max_dir_size_kb# inlinecrypt
          test_dummy_encryption(=.+)? no_?mbcache (no_)?prefetch_block_bitmaps mb_optimize_scan#
          check=none nocheck journal=.+ fc_debug_force fc_debug_max_replay#
          """);

  private static final Pattern XFS =
      anyOf(
          """
          logbufs# (logbsize|allocsize|max_atomic_write)=[0-9].* (logdev|rtdev)=.+ wsync noalign swalloc
          sunit# swidth# nouuid bsdgroups sysvgroups inode32 inode64 norecovery filestreams dax(=.+)?
          (no)?(grpid|ikeep|largeio|attr2|quota|discard|lifetime) (usr|grp|prj|u|g|p)quota
          [ugp]?qnoenforce max_open_zones# errortag=.+
          """);

  /**
   * All pods of a node share one mount of a shared file system, and each has a bind mount of it.
   */
  private static final Pattern BIND =
      anyOf("ro rw nosuid nodev (no)?(exec|atime|diratime|relatime|strictatime) nofail _netdev");

  public MountOptions {
    all = List.copyOf(all);
  }

  /** Patterns between blanks, in which # stands for a numeric value. */
  private static Pattern anyOf(String patterns) {
    return Pattern.compile(patterns.strip().replaceAll("\\s+", "|").replace("#", NUMBER));
  }

  /**
   * @param asked as Kubernetes passes them: an element may hold several
   * @param readOnly whether the volume is published so, which no option overrides
   */
  public static MountOptions of(String type, List<String> asked, boolean readOnly) {
    List<String> all = new ArrayList<>(List.of("rw"));
    if (type.equals(Use.XFS)) {
      // A pod may still hold the dead mount of the attachment before.
      all.add("nouuid");
    }
    asked.forEach(some -> ONE.matcher(some).results().map(MatchResult::group).forEach(all::add));
    if (readOnly) {
      all.add("ro");
    }
    return new MountOptions(all);
  }

  /**
   * For a pod's bind mount of a shared file system.
   *
   * @throws CsiException INVALID_ARGUMENT
   */
  public static MountOptions ofBind(List<String> asked, boolean readOnly) {
    List<String> all = new ArrayList<>(of(Use.KURVEFS, asked, readOnly).all);
    all.removeIf("defaults"::equals);
    for (String option : all) {
      if (!BIND.matcher(option).matches()) {
        throw new CsiException(
            Status.Code.INVALID_ARGUMENT,
            "'%s' is not a valid mount option of %s".formatted(option, Use.KURVEFS),
            "correct mountOptions: the options are ro, noexec, nosuid, nodev and those for atime");
      }
    }
    all.addAll(List.of("nosuid", "nodev"));
    return new MountOptions(all);
  }

  public boolean readOnly() {
    return all.lastIndexOf("ro") > all.lastIndexOf("rw");
  }

  /**
   * For the controller, which has no privilege to ask a kernel. A node passes on any option.
   *
   * @throws CsiException INVALID_ARGUMENT
   */
  public void requireKnown(String type) {
    Pattern own = type.equals(Use.XFS) ? XFS : EXT4;
    for (String option : all) {
      if (!GENERIC.matcher(option).matches() && !own.matcher(option).matches()) {
        throw new CsiException(
            Status.Code.INVALID_ARGUMENT,
            "StorageClass: '%s' is not a valid mount option of %s".formatted(option, type),
            "correct mountOptions; if only your kernel has this option, add it to the"
                + " PersistentVolume instead");
      }
    }
  }
}
