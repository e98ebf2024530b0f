package io.kurve.chunkserver.server;

import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.data.AddressBook;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Where the other chunkservers are, as the MDS said last. */
final class KnownAddresses implements AddressBook {
  private final Map<ReplicaId, HostAndPort> addresses = new ConcurrentHashMap<>();

  /** Returns their members, each once. */
  Set<ReplicaId> learn(List<CopysetPlacement> placements) {
    Map<ReplicaId, HostAndPort> named = new TreeMap<>();
    for (CopysetPlacement placement : placements) {
      placement.members().forEach(member -> named.put(member.replica(), member.dataAddress()));
    }
    addresses.putAll(named);
    return named.keySet();
  }

  @Override
  public Optional<HostAndPort> address(ReplicaId replica) {
    return Optional.ofNullable(addresses.get(replica));
  }
}
