package io.kurve.fsprotocol;

import io.kurve.core.id.ClusterId;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.ObjectStore;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Stores each slice as the object {@code PREFIX/(id mod 256)/ID-TOKEN}, in hexadecimal. */
public final class BucketSlices implements ManagedSlices {
  private static final Pattern NAME =
      Pattern.compile("\\p{XDigit}{2}/(\\p{XDigit}{16})-(\\p{XDigit}{16})");

  private final ObjectStore objects;
  private final String prefix;

  /**
   * @param prefix see {@link #prefix}
   */
  public BucketSlices(ObjectStore objects, String prefix) {
    this.objects = objects;
    this.prefix = prefix;
  }

  /** The start of all keys of one file system. It ends in a slash. */
  public static String prefix(Bucket bucket, ClusterId cluster, UUID fileSystem) {
    return bucket.prefix() + folder(cluster, fileSystem);
  }

  /** The part of the prefix that follows the S3 URL. */
  public static String folder(ClusterId cluster, UUID fileSystem) {
    return cluster.value() + "/" + fileSystem + "/";
  }

  @Override
  public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
    return objects.put(key(slice), content);
  }

  @Override
  public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
    return objects.get(key(slice), offset, length);
  }

  @Override
  public CompletionStage<Void> delete(SliceId slice) {
    return objects.delete(key(slice));
  }

  @Override
  public CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit) {
    return listAfter(after.map(this::key).orElse(""), limit);
  }

  /** Skips pages that hold only other objects, since an empty page means the end. */
  private CompletionStage<List<SliceId>> listAfter(String after, int limit) {
    return objects
        .list(prefix, after, limit)
        .thenCompose(keys -> {
          List<SliceId> slices = keys.stream().map(this::slice).flatMap(Optional::stream).toList();
          return slices.isEmpty() && !keys.isEmpty()
              ? listAfter(keys.getLast(), limit)
              : CompletableFuture.completedStage(slices);
        });
  }

  private Optional<SliceId> slice(String key) {
    Matcher name = NAME.matcher(key.substring(prefix.length()));
    if (!name.matches()) {
      return Optional.empty();
    }
    SliceId slice =
        SliceId.newBuilder()
            .setId(HexFormat.fromHexDigitsToLong(name.group(1)))
            .setToken(HexFormat.fromHexDigitsToLong(name.group(2)))
            .build();
    return key(slice).equals(key) ? Optional.of(slice) : Optional.empty();
  }

  private String key(SliceId slice) {
    HexFormat hex = HexFormat.of();
    return prefix
        + hex.toHexDigits((byte) slice.getId())
        + "/"
        + hex.toHexDigits(slice.getId())
        + "-"
        + hex.toHexDigits(slice.getToken());
  }
}
