package io.kurve.fsprotocol;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A POSIX ACL as Linux puts it into an extended attribute, in little-endian order:
 *
 * <pre>
 *   u32 version 2; then for each entry: u16 tag, u16 permissions, u32 id
 * </pre>
 *
 * Three entries of an access ACL repeat the file's mode: the owner, the others, and the mask or
 * else the group. The mode is authoritative, and {@link #withMode} fills them in (F30).
 */
public final class PosixAcl {
  public static final ByteString ACCESS = ByteString.copyFromUtf8("system.posix_acl_access");
  public static final ByteString DEFAULT = ByteString.copyFromUtf8("system.posix_acl_default");

  /** Stands for the ACLs in a notice. No directory entry can have this name. */
  public static final ByteString NAME_IN_NOTICES = ByteString.copyFromUtf8("/");

  private static final int VERSION = 2;
  private static final int ENTRY_BYTES = 8;
  private static final int USER_OBJ = 0x01;
  private static final int USER = 0x02;
  private static final int GROUP_OBJ = 0x04;
  private static final int GROUP = 0x08;
  private static final int MASK = 0x10;
  private static final int OTHER = 0x20;
  private static final int RWX = 07;
  private static final int SET_ID_AND_STICKY = 07000;
  private static final int SET_GROUP_ID = 02000;
  private static final List<Integer> MINIMAL_TAGS = List.of(USER_OBJ, GROUP_OBJ, OTHER);
  private static final List<Integer> EXTENDED_TAGS = List.of(USER_OBJ, GROUP_OBJ, MASK, OTHER);

  private record Entry(int tag, int permissions, int id) {}

  private final List<Entry> entries;

  private PosixAcl(List<Entry> entries) {
    this.entries = entries;
  }

  public static boolean isName(ByteString xattr) {
    return xattr.equals(ACCESS) || xattr.equals(DEFAULT);
  }

  /** Empty if Linux would refuse the value. */
  public static Optional<PosixAcl> parse(ByteString value) {
    ByteBuffer bytes = value.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    if (value.size() % ENTRY_BYTES != Integer.BYTES || bytes.getInt() != VERSION) {
      return Optional.empty();
    }
    List<Entry> entries = new ArrayList<>();
    while (bytes.hasRemaining()) {
      entries.add(new Entry(bytes.getChar(), bytes.getChar(), bytes.getInt()));
    }
    return Optional.of(new PosixAcl(entries)).filter(PosixAcl::isValid);
  }

  private boolean isValid() {
    List<Integer> tags = entries.stream().map(Entry::tag).toList();
    List<Integer> unnamed = tags.stream().filter(tag -> tag != USER && tag != GROUP).toList();
    return (tags.equals(MINIMAL_TAGS) || unnamed.equals(EXTENDED_TAGS))
        && tags.equals(tags.stream().sorted().toList())
        && entries.stream().allMatch(entry -> entry.permissions() <= RWX);
  }

  /** Whether the ACL says more than a mode can. */
  public boolean isExtended() {
    return entries.size() > MINIMAL_TAGS.size();
  }

  /** The mode, without a type, of a file that is given this access ACL. */
  public int modeAfterSetting(int mode, boolean clearsSetGroupId) {
    return (mode & SET_ID_AND_STICKY & ~(clearsSetGroupId ? SET_GROUP_ID : 0)) | permissions();
  }

  /** The mode, without a type, of a file that is created under this default ACL. */
  public int modeOfNewFile(int requestedMode) {
    return requestedMode & (SET_ID_AND_STICKY | permissions());
  }

  private int permissions() {
    return entries.stream()
        .mapToInt(entry -> placeInMode(entry).map(shift -> entry.permissions() << shift).orElse(0))
        .sum();
  }

  /** The value of this access ACL on a file with the mode. */
  public ByteString withMode(int mode) {
    ByteBuffer bytes =
        ByteBuffer.allocate(Integer.BYTES + entries.size() * ENTRY_BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(VERSION);
    for (Entry entry : entries) {
      int permissions =
          placeInMode(entry).map(shift -> (mode >> shift) & RWX).orElse(entry.permissions());
      bytes.putChar((char) entry.tag()).putChar((char) permissions).putInt(entry.id());
    }
    return ByteString.copyFrom(bytes.flip());
  }

  /** The lowest bit of the entry's permissions in the mode. */
  private Optional<Integer> placeInMode(Entry entry) {
    return switch (entry.tag()) {
      case USER_OBJ -> Optional.of(6);
      case GROUP_OBJ -> isExtended() ? Optional.empty() : Optional.of(3);
      case MASK -> Optional.of(3);
      case OTHER -> Optional.of(0);
      default -> Optional.empty();
    };
  }
}
