package io.kurve.backup;

import io.kurve.core.object.InspectableStore.Listed;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The tables and data objects of one volume name: {@code
 * data/VOLUME/SEGMENT/RANGE.LEVEL.OWNER.HASH}. A key contains the object's hash, so a late PUT
 * changes nothing, and its owner, so a late DELETE hits nothing that was written later.
 */
final class VolumeObjects {
  private static final String DATA = "data/";
  private static final int MAX_OBJECT_BYTES = Place.RANGE_BYTES + (64 << 10);
  private static final Pattern VOLUME = Pattern.compile("(" + BackupName.PART + ")/.*");
  private static final Pattern KEY =
      Pattern.compile(
          "(?<segment>[0-3][0-9a-f]{4})/(?<slot>[0-3][0-9a-f]{2})\\.(?<level>[012])\\.(?<owner>%s)\\.(?<hash>[0-9a-f]{64})"
              .formatted(BackupId.PATTERN));

  /** An object as a listing describes it. */
  record Stored(
      String key, Place place, BackupId owner, String hash, long sizeBytes, boolean archived) {}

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
        objects.add(
            new Stored(
                key,
                new Place(Integer.parseInt(parts.group("level")), range),
                new BackupId(parts.group("owner")),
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

  static byte[] encodeData(Payload payload, BackupId owner, Place place, byte[] range) {
    return new Encoder(ObjectKind.DATA)
        .bytes(payload.pack(owner, place.firstRange(), range))
        .toBytes();
  }

  Reference put(Place place, BackupId owner, int ranges, byte[] encoded) {
    Reference reference = new Reference(owner, Sha256.hex(encoded), ranges);
    repository.put(key(place, reference), encoded);
    return reference;
  }

  RangeTable readTable(Place place, Reference reference) {
    return RangeTable.read(open(place, reference, ObjectKind.TABLE));
  }

  byte[] readData(Payload payload, Place place, Reference reference) {
    return payload.unpack(
        key(place, reference),
        reference.owner(),
        place.firstRange(),
        open(place, reference, ObjectKind.DATA).rest(),
        Place.RANGE_BYTES);
  }

  private Decoder open(Place place, Reference reference, ObjectKind kind) {
    String key = key(place, reference);
    byte[] content = repository.get(key, MAX_OBJECT_BYTES);
    if (!Sha256.hex(content).equals(reference.hash())) {
      throw Decoder.damaged(key, "does not match its SHA-256 hash");
    }
    return new Decoder(key, content, kind);
  }

  String key(Place place, Reference reference) {
    return "%s%03x.%x.%s.%s"
        .formatted(
            segmentFolder(place.segment()),
            place.firstRange() % Place.SLOTS,
            place.level(),
            reference.owner(),
            reference.hash());
  }

  private String segmentFolder(int segment) {
    return "%s%05x/".formatted(folder, segment);
  }
}
