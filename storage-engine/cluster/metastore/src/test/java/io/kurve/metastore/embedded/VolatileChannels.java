package io.kurve.metastore.embedded;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Channels to real files, of which a power cut takes all that was not forced; names, too, until
 * their directory is. A force can fail once; later ones say OK, as those of Linux do.
 */
final class VolatileChannels implements ChannelSource {
  private static final long NEVER = -1;

  /** By the file itself: it may get another name. */
  private final Map<Object, Content> contents = new HashMap<>();

  private Map<Path, Content> names = Map.of();

  /** What is durable of a file; a deleted one's number may be another's by now. */
  private static final class Content {
    byte[] durable;

    Content(byte[] durable) {
      this.durable = durable;
    }
  }

  private final Queue<FileChannel> open = new ConcurrentLinkedQueue<>();
  private final AtomicLong forces = new AtomicLong();
  private volatile long failing = NEVER;

  /** The nth force from now; 1 is the next one. */
  void failForce(long nth) {
    failing = forces.get() + nth;
  }

  /** As the kernel does when a process ends: what it had locked is free. */
  void closeAll() throws IOException {
    for (FileChannel channel = open.poll(); channel != null; channel = open.poll()) {
      channel.close();
    }
  }

  void losePower(Path directory) throws IOException {
    for (Path file : files(directory)) {
      Files.delete(file);
    }
    contents.clear();
    for (Map.Entry<Path, Content> named : names.entrySet()) {
      Files.write(named.getKey(), named.getValue().durable);
      contents.put(key(named.getKey()), named.getValue());
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> found = Files.list(directory)) {
      return found.toList();
    }
  }

  private void keepNames(Path directory) throws IOException {
    Map<Path, Content> kept = new HashMap<>();
    for (Path file : files(directory)) {
      kept.put(file, Objects.requireNonNull(contents.get(key(file)), "not made here: " + file));
    }
    names = kept;
  }

  private static Object key(Path file) throws IOException {
    return Objects.requireNonNull(Files.readAttributes(file, BasicFileAttributes.class).fileKey());
  }

  @Override
  public FileChannel open(Path file, OpenOption... options) throws IOException {
    byte @Nullable [] before = Files.isRegularFile(file) ? Files.readAllBytes(file) : null;
    FileChannel real = FileChannel.open(file, options);
    open.add(real);
    if (Files.isDirectory(file)) {
      return new Forced(real, () -> keepNames(file));
    }
    Object key = key(file);
    Content known = contents.get(key);
    Content content =
        before != null && known != null
            ? known
            : new Content(before == null ? new byte[0] : before);
    contents.put(key, content);
    return new Forced(real, () -> content.durable = Files.readAllBytes(file));
  }

  @FunctionalInterface
  private interface OnForce {
    void forced() throws IOException;
  }

  private final class Forced extends FileChannel {
    private final FileChannel real;
    private final OnForce onForce;

    Forced(FileChannel real, OnForce onForce) {
      this.real = real;
      this.onForce = onForce;
    }

    @Override
    public void force(boolean metadata) throws IOException {
      if (forces.incrementAndGet() == failing) {
        throw new IOException("input/output error in force " + failing);
      }
      real.force(metadata);
      onForce.forced();
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
      return real.read(target);
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
      return real.read(targets, offset, length);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      return real.write(source);
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
      return real.write(sources, offset, length);
    }

    @Override
    public long position() throws IOException {
      return real.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
      real.position(position);
      return this;
    }

    @Override
    public long size() throws IOException {
      return real.size();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
      real.truncate(size);
      return this;
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target)
        throws IOException {
      return real.transferTo(position, count, target);
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count)
        throws IOException {
      return real.transferFrom(source, position, count);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return real.read(target, position);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      return real.write(source, position);
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
      return real.map(mode, position, size);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
      return real.lock(position, size, shared);
    }

    @Override
    public @Nullable FileLock tryLock(long position, long size, boolean shared) throws IOException {
      return real.tryLock(position, size, shared);
    }

    @Override
    protected void implCloseChannel() throws IOException {
      real.close();
    }
  }
}
