package io.kurve.backup;

import io.kurve.core.object.InspectableStore.Listed;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The tables, indexes and data of one volume name: {@code
 * data/VOLUME/SEGMENT/RANGE.LEVEL.OWNER[.DIGEST].HASH}. A key contains the object's hash, so a late
 * PUT changes nothing, and its owner, so a late DELETE hits nothing that was written later.
 */
final class VolumeObjects {
  private static final String DATA = "data/";
  private static final int MAX_OBJECT_BYTES = Packing.MAX_PACK_BYTES + (64 << 10);
  private static final String INDEX_LEVEL = "i";
  private static final Pattern VOLUME = Pattern.compile("(" + BackupName.PART + ")/.*");
  private static final Pattern KEY =
      Pattern.compile(
          "(?<segment>[0-3][0-9a-f]{4})/(?<slot>[0-3][0-9a-f]{2})\\.(?<level>[012i])\\.(?<owner>%s)(?:\\.(?<digest>[0-9a-f]{32}))?\\.(?<hash>[0-9a-f]{64})"
              .formatted(BackupId.PATTERN));

  /**
   * An object as a listing describes it.
   *
   * @param digest present for a pack
   */
  record Stored(
      String key,
      Place place,
      boolean isIndex,
      BackupId owner,
      Optional<String> digest,
      String hash,
      long sizeBytes,
      boolean archived) {}

  private final Repository repository;
  private final String folder;

  VolumeObjects(Repository repository, String volume) {
    this.repository = repository;
    this.folder = repository.key(DATA + volume + "/");
  }

  /** The volume names that have objects, found with one listing for each. */
  static Set<String> volumes(Repository repository) {
    String data = repository.key(DATA);
    Set<String> volumes = new TreeSet<>();
    List<String> next = repository.list(data, "", 1);
    while (!next.isEmpty()) {
      String after = next.getFirst();
      Matcher volume = VOLUME.matcher(after.substring(data.length()));
      if (volume.matches() && volumes.add(volume.group(1))) {
        after = data + volume.group(1) + "/~";
      }
      next = repository.list(data, after, 1);
    }
    return volumes;
  }

  void requireDeletable() {
    repository.requireDeletable(folder);
  }

  List<Listed> list(String after, int limit) {
    return repository.inspect(folder, after, limit);
  }

  List<Stored> inSegment(int segment) {
    return parse(repository.inspect(segmentFolder(segment), "", Integer.MAX_VALUE));
  }

  /** Leaves out foreign objects. */
  List<Stored> parse(List<Listed> listing) {
    List<Stored> objects = new ArrayList<>();
    for (Listed listed : listing) {
      String key = listed.key();
      Matcher parts = KEY.matcher(key.substring(folder.length()));
      if (parts.matches()) {
        int range =
            Integer.parseInt(parts.group("segment"), 16) * Place.SLOTS
                + Integer.parseInt(parts.group("slot"), 16);
        boolean isIndex = parts.group("level").equals(INDEX_LEVEL);
        objects.add(
            new Stored(
                key,
                new Place(isIndex ? 0 : Integer.parseInt(parts.group("level")), range),
                isIndex,
                new BackupId(parts.group("owner")),
                Optional.ofNullable(parts.group("digest")),
                parts.group("hash"),
                listed.sizeBytes(),
                listed.archived()));
      }
    }
    return objects;
  }

  static byte[] encodeTable(RangeTable table) {
    Encoder out = new Encoder(ObjectKind.TABLE);
    table.write(out);
    return out.toBytes();
  }

  Part put(Part.Id id, ByteBuffer encoded) {
    Part part = new Part(id, Sha256.hex(encoded));
    repository.put(key(part), encoded);
    return part;
  }

  Reference put(Place place, BackupId owner, int ranges, byte[] encoded) {
    Reference reference = new Reference(owner, Sha256.hex(encoded), ranges);
    repository.put(key(place, reference), encoded);
    return reference;
  }

  RangeTable readTable(Place place, Reference reference) {
    return RangeTable.read(open(place, reference, ObjectKind.TABLE));
  }

  SegmentTable readSegment(Place segment, Reference reference) {
    Decoder in = open(segment, reference, ObjectKind.TABLE);
    return in.version() == ObjectKind.GENERATIONS.version
        ? GenerationTable.read(in, segment)
        : RangeTable.read(in);
  }

  /** The keys of all objects that a segment's table refers to. */
  List<String> keysBelow(Place segment, Reference reference) {
    return switch (readSegment(segment, reference)) {
      case RangeTable ranges ->
          ranges.slots().entrySet().stream()
              .map(slot -> key(segment.child(slot.getKey()), slot.getValue()))
              .toList();
      case GenerationTable table ->
          table.generations().stream().flatMap(Generation::parts).map(part -> key(part)).toList();
    };
  }

  byte[] readPart(Payload payload, Part part, int length) {
    String key = key(part);
    return payload.decode(key, part.id(), open(key, part.hash(), part.id().kind()).body(), length);
  }

  /** Reads a range of format 1. */
  byte[] readData(Payload payload, Place place, Reference reference) {
    return payload.unpack(
        key(place, reference),
        reference.owner(),
        place.firstRange(),
        open(place, reference, ObjectKind.DATA).rest(),
        Place.RANGE_BYTES);
  }

  private Decoder open(Place place, Reference reference, ObjectKind kind) {
    return open(key(place, reference), reference.hash(), kind);
  }

  private Decoder open(String key, String hash, ObjectKind kind) {
    byte[] content = repository.get(key, MAX_OBJECT_BYTES);
    if (!Sha256.hex(content).equals(hash)) {
      throw Decoder.damaged(key, "does not match its SHA-256 hash");
    }
    return new Decoder(key, content, kind);
  }

  String key(Place place, Reference reference) {
    return key(place, place.level() + "." + reference.owner(), reference.hash());
  }

  String key(Part part) {
    Part.Id id = part.id();
    String name =
        id.kind() == ObjectKind.INDEX
            ? INDEX_LEVEL + "." + id.owner()
            : "0." + id.owner() + "." + id.digest();
    return key(id.place(), name, part.hash());
  }

  private String key(Place place, String name, String hash) {
    return "%s%03x.%s.%s"
        .formatted(segmentFolder(place.segment()), place.firstRange() % Place.SLOTS, name, hash);
  }

  private String segmentFolder(int segment) {
    return "%s%05x/".formatted(folder, segment);
  }
}
