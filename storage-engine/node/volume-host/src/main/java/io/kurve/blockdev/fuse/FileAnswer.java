package io.kurve.blockdev.fuse;

import io.kurve.fsclient.KernelCache;
import java.util.function.Function;
import java.util.function.Supplier;

/** The body of a successful reply to the kernel. */
sealed interface FileAnswer {
  /** Gives the kernel nothing to cache. */
  record Plain(Supplier<byte[]> body) implements FileAnswer {}

  /** Is built at the moment of sending, from the leases that are valid then (rule F37). */
  record WithAttributes(Function<KernelCache.Grants, byte[]> body) implements FileAnswer {}

  static FileAnswer of(byte[] body) {
    return new Plain(() -> body);
  }
}
