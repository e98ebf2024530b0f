package io.kurve.fsclient.cache;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the most recently read files of the cache open. */
final class OpenFiles {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFiles.class);
  static final int MAX_OPEN = 256;

  /** May run twice. */
  interface Reading {
    void from(FileChannel file) throws IOException;
  }

  private final Path folder;
  // The least recently used comes first.
  private final SequencedMap<String, FileChannel> channels = new LinkedHashMap<>(16, 0.75f, true);

  OpenFiles(Path folder) {
    this.folder = folder;
  }

  void read(String name, Reading reading) throws IOException {
    try {
      reading.from(channel(name));
    } catch (ClosedChannelException evictedMeanwhile) {
      try (FileChannel own = FileChannel.open(folder.resolve(name))) {
        reading.from(own);
      }
    }
  }

  /** A deleted file takes its space until it is closed. */
  void close(String name) {
    FileChannel open;
    synchronized (this) {
      open = channels.remove(name);
    }
    close(open);
  }

  void closeAll() {
    List<String> names;
    synchronized (this) {
      names = new ArrayList<>(channels.keySet());
    }
    names.forEach(this::close);
  }

  private FileChannel channel(String name) throws IOException {
    synchronized (this) {
      FileChannel open = channels.get(name);
      if (open != null) {
        return open;
      }
    }
    FileChannel opened = FileChannel.open(folder.resolve(name));
    FileChannel surplus;
    synchronized (this) {
      surplus = channels.put(name, opened);
      if (channels.size() > MAX_OPEN) {
        surplus = channels.pollFirstEntry().getValue();
      }
    }
    close(surplus);
    return opened;
  }

  private void close(@Nullable FileChannel file) {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      LOG.warn("{}", Folders.failure(folder, e).oneLine());
    }
  }
}
