package io.kurve.core.metadata;

import io.kurve.core.security.MasterKeyName;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A master key that the MDS has or needs.
 *
 * @param newestVersion empty if the MDS can't find it out
 * @param volumesByVersion includes deleted volumes and those of shared file systems
 * @param rewrapping the volumes that rotation has yet to finish, in the metadata or on the disks
 * @param problem why the key does not work, and the remedy
 */
public record MasterKeyUse(
    MasterKeyName name,
    Optional<Integer> newestVersion,
    SortedMap<Integer, Integer> volumesByVersion,
    int rewrapping,
    Optional<String> problem) {
  public MasterKeyUse {
    volumesByVersion = Collections.unmodifiableSortedMap(new TreeMap<>(volumesByVersion));
  }
}
