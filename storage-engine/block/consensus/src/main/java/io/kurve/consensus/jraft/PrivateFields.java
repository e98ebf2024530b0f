package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.ReadOnlyService;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.option.ReplicatorOptions;
import com.alipay.sofa.jraft.util.ThreadId;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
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
  static final VarHandle STATE = of(Replicator.class, "state", Replicator.State.class);
  static final VarHandle UNANSWERED = of(Replicator.class, "inflights", ArrayDeque.class);
  static final VarHandle LOCK = of(ThreadId.class, "lock", ReentrantLock.class);
  static final VarHandle QUORUM_READS =
      of(NodeImpl.class, "readOnlyService", ReadOnlyService.class);
  private static final MethodHandle END_OF_PAUSE = replicatorsMethod("onBlockTimeout");

  private PrivateFields() {}

  /** On one of jraft's threads, as when a pause after a failure is over. */
  static void probeSoon(ThreadId follower) {
    try {
      END_OF_PAUSE.invokeExact(follower);
    } catch (Throwable e) {
      throw new IllegalStateException("jraft takes no probe of " + follower, e);
    }
  }

  private static MethodHandle replicatorsMethod(String name) {
    try {
      return MethodHandles.privateLookupIn(Replicator.class, MethodHandles.lookup())
          .findStatic(Replicator.class, name, MethodType.methodType(void.class, ThreadId.class));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this version of jraft has no Replicator." + name, e);
    }
  }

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
