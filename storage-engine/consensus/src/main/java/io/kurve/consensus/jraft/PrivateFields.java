package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.ReadOnlyService;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.option.ReplicatorOptions;
import com.alipay.sofa.jraft.util.ThreadId;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.locks.ReentrantLock;

/**
 * All that is used of jraft and is not public there. With a version that lacks one of them no
 * replica starts, and the error names it.
 */
final class PrivateFields {
  static final VarHandle NEXT_PROBE = of(Replicator.class, "blockTimer", ScheduledFuture.class);
  static final VarHandle PLACE_ON_LIST = of(Replicator.class, "waitId", long.class);
  static final VarHandle OPTIONS = of(Replicator.class, "options", ReplicatorOptions.class);
  static final VarHandle LOCK = of(ThreadId.class, "lock", ReentrantLock.class);
  static final VarHandle QUORUM_READS =
      of(NodeImpl.class, "readOnlyService", ReadOnlyService.class);

  private PrivateFields() {}

  private static VarHandle of(Class<?> owner, String name, Class<?> type) {
    try {
      return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
          .findVarHandle(owner, name, type);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(
          "this version of jraft has no " + owner.getSimpleName() + "." + name, e);
    }
  }
}
