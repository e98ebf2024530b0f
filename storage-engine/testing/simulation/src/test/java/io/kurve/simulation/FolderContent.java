package io.kurve.simulation;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/** The files of a file system at one instant. */
record FolderContent(SortedMap<String, ByteString> files) {
  static final FolderContent EMPTY = new FolderContent(Collections.emptySortedMap());

  FolderContent written(String name, int offset, ByteString bytes) {
    byte[] old = files.getOrDefault(name, ByteString.EMPTY).toByteArray();
    byte[] content = Arrays.copyOf(old, Math.max(old.length, offset + bytes.size()));
    bytes.copyTo(content, offset);
    SortedMap<String, ByteString> next = new TreeMap<>(files);
    next.put(name, ByteString.copyFrom(content));
    return new FolderContent(next);
  }

  FolderContent without(String name) {
    SortedMap<String, ByteString> next = new TreeMap<>(files);
    next.remove(name);
    return new FolderContent(next);
  }
}
