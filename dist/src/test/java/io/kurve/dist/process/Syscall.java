package io.kurve.dist.process;

import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A call of the C library that any {@link SyscallRunner} can make. It prints like strace's lines.
 */
record Syscall(String function, List<Argument> arguments) {
  sealed interface Argument {}

  /** A number, with the name that it has in C. */
  record Value(String name, long value) implements Argument {
    static Value of(long value) {
      return new Value(Long.toString(value), value);
    }

    Value or(Value other) {
      return other.value == 0 ? this : new Value(name + "|" + other.name, value | other.value);
    }
  }

  record Text(String text) implements Argument {}

  /** A path below the runner's root, passed as an absolute path. */
  record Rooted(String path) implements Argument {}

  /** The descriptor that the runner keeps under this number. */
  record Slot(int number) implements Argument {}

  record RandomBytes(long seed, int length) implements Argument {}

  record Bytes(String hex) implements Argument {}

  /** Memory that outlives the call, so that a later call can read what this one wrote. */
  record Pointer(MemorySegment memory) implements Argument {}

  /** A structure of 64-bit fields. */
  record Struct(List<Long> fields) implements Argument {}

  /** A buffer that the call fills. Its content is part of the call's outcome. */
  enum Output implements Argument {
    BYTES,
    XATTR_NAMES,
    DIRENTS,
    STATX,
    /** Differs between file systems. */
    IGNORED
  }

  static Syscall of(String function, Argument... arguments) {
    return new Syscall(function, List.of(arguments));
  }

  @Override
  public String toString() {
    return arguments.stream()
        .map(argument ->
            switch (argument) {
              case Value value -> value.name();
              case Text text -> '"' + text.text() + '"';
              case Rooted rooted -> "\"ROOT/" + rooted.path() + '"';
              case Slot slot -> "fd" + slot.number();
              case RandomBytes _ -> "data";
              case Bytes bytes -> bytes.hex();
              case Struct struct -> struct.fields().toString();
              case Output _, Pointer _ -> "buffer";
            })
        .collect(Collectors.joining(", ", function + "(", ")"));
  }
}
