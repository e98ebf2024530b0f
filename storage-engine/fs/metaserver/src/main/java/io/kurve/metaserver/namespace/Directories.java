package io.kurve.metaserver.namespace;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.RenameFlags;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.DirectoryPage;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Link;
import io.kurve.fsprotocol.v1.Lookup;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.NameState;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.Remove;
import io.kurve.fsprotocol.v1.Rename;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.EntryRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The operations on names. Each checks everything before its first write (F5). */
final class Directories {
  private static final ByteString DOT = ByteString.copyFromUtf8(".");
  private static final ByteString DOT_DOT = ByteString.copyFromUtf8("..");
  private static final int PAGE_ENTRIES = 1024;
  private static final int SET_GROUP_ID = 02000;
  private static final Set<Integer> DEVICES = Set.of(Inode.CHARACTER_DEVICE, Inode.BLOCK_DEVICE);
  private static final Set<Integer> OTHER_TYPES =
      Set.of(Inode.REGULAR, Inode.DIRECTORY, Inode.SYMLINK, Inode.FIFO, Inode.SOCKET);

  private final Records records;
  private final Quota quota;

  /** One copy of each inode, since an operation may meet an inode in several roles. */
  private final Map<Long, Inode> involved = new LinkedHashMap<>();

  Directories(Records records, Quota quota) {
    this.records = records;
    this.quota = quota;
  }

  FileReply.Builder lookup(Lookup lookup) {
    Inode parent = directory(lookup.getParent());
    if (lookup.getName().equals(DOT)) {
      return Inodes.reply(parent);
    }
    if (lookup.getName().equals(DOT_DOT)) {
      return Inodes.reply(inode(parent.record().getParent()));
    }
    return Inodes.reply(target(existing(parent, lookup.getName())));
  }

  FileReply.Builder read(ReadDirectory read) {
    Inode directory = directory(read.getInode());
    long after = read.getAfterCookie();
    Refusals.when(Errno.EINVAL, after < 0 || read.getLimit() == 0);
    int limit = (int) Math.min(Integer.toUnsignedLong(read.getLimit()), PAGE_ENTRIES);
    DirectoryPage.Builder page = DirectoryPage.newBuilder();
    if (after == 0) {
      page.addEntries(listed(DOT, 1, directory));
    }
    if (after < Inode.PARENT_COOKIE) {
      page.addEntries(listed(DOT_DOT, Inode.PARENT_COOKIE, inode(directory.record().getParent())));
    }
    Key entries = Table.COOKIES.key(directory.id());
    for (Records.Row row : records.scan(entries.and(after).next(), entries.end(), limit + 1)) {
      EntryRecord entry = row.as(EntryRecord.parser());
      page.addEntries(listed(entry.getName(), entry.getCookie(), target(entry)));
    }
    page.setLast(page.getEntriesCount() <= limit);
    while (page.getEntriesCount() > limit) {
      page.removeEntries(page.getEntriesCount() - 1);
    }
    return FileReply.newBuilder().setDirectory(page);
  }

  private static DirectoryEntry.Builder listed(ByteString name, long cookie, Inode inode) {
    return DirectoryEntry.newBuilder()
        .setName(name)
        .setCookie(cookie)
        .setAttributes(inode.attributes());
  }

  FileReply.Builder make(Make make) {
    Inode parent = directory(make.getParent());
    Refusals.when(Errno.EEXIST, isDot(make.getName()));
    Optional<EntryRecord> taken =
        make.getUnnamed() ? Optional.empty() : find(parent, make.getName());
    if (taken.isPresent()) {
      return Refusals.reply(Errno.EEXIST).setAttributes(target(taken.get()).attributes());
    }
    int type = make.getMode() & Inode.TYPE_MASK;
    Refusals.unless(Errno.EINVAL, DEVICES.contains(type) || OTHER_TYPES.contains(type));
    Refusals.when(Errno.EINVAL, make.getUnnamed() && type != Inode.REGULAR);
    ByteString linkTarget = make.getSymlinkTarget();
    if (type == Inode.SYMLINK) {
      Refusals.when(Errno.ENOENT, linkTarget.isEmpty());
      Refusals.when(Errno.ENAMETOOLONG, linkTarget.size() > FileLimits.SYMLINK_BYTES);
      Refusals.when(Errno.EINVAL, contains(linkTarget, '\0'));
    }
    Xattrs xattrs = new Xattrs(records, quota);
    Xattrs.Inheritance acls = xattrs.inheritance(parent, make);
    quota.require(FileLimits.PAGE_BYTES + (long) acls.bytes());

    int permissions = type == Inode.SYMLINK ? 0777 : acls.permissions();
    Inode inode = newInode(parent, type, permissions, make.getUid(), make.getGid());
    if (DEVICES.contains(type)) {
      inode.attributes().setDevice(make.getDevice());
    }
    if (type == Inode.SYMLINK) {
      inode.attributes().setSize(linkTarget.size());
      records.putSplit(Table.SYMLINKS.key(inode.id()), linkTarget);
    }

    // Only format 2 counts names, for the earlier releases that can still serve it.
    if (type == Inode.DIRECTORY && records.isUpgraded() && !records.allowsLeases()) {
      inode.attributes().setNamesVersion(1);
    }
    xattrs.store(inode, acls.xattrs());
    if (make.getUnnamed()) {
      inode.record().setLinkable(true);
      unlink(inode);
    } else {
      attach(parent, make.getName(), nextCookie(parent), inode);
      raiseNamesVersion(parent);
      parent.modified(records.now());
    }
    records.save(inode);
    return saved().setAttributes(inode.attributes());
  }

  private Inode newInode(Inode parent, int type, int permissions, int uid, int gid) {
    boolean inherits = (parent.attributes().getMode() & SET_GROUP_ID) != 0;
    int inherited = inherits && type == Inode.DIRECTORY ? SET_GROUP_ID : 0;
    Inode inode = records.newInode(type | permissions | inherited);
    inode.attributes().setUid(uid).setGid(inherits ? parent.attributes().getGid() : gid);
    return inode;
  }

  FileReply.Builder link(Link link) {
    Inode inode = inode(link.getInode());
    Inode parent = directory(link.getParent());
    Refusals.when(Errno.EEXIST, isDot(link.getName()) || find(parent, link.getName()).isPresent());
    Refusals.when(Errno.EPERM, inode.isDirectory());
    Refusals.when(Errno.ENOENT, inode.isOrphan() && !inode.record().getLinkable());
    Refusals.when(Errno.EMLINK, inode.attributes().getLinks() >= FileLimits.LINKS);
    if (inode.isOrphan()) {
      records.delete(Table.ORPHANS.key(inode.record().getOrphanedAt(), inode.id()));
      inode.record().clearLinkable().clearOrphanedAt();
    } else {
      quota.require(FileLimits.PAGE_BYTES);
    }

    attach(parent, link.getName(), nextCookie(parent), inode);
    raiseNamesVersion(parent);
    inode.addLinks(1);
    inode.changed(records.now());
    parent.modified(records.now());
    return saved().setAttributes(inode.attributes());
  }

  FileReply.Builder remove(Remove remove) {
    Inode parent = directory(remove.getParent());
    if (isDot(remove.getName())) {
      Refusals.unless(Errno.EISDIR, remove.getDirectory());
      throw Refusals.of(remove.getName().equals(DOT) ? Errno.EINVAL : Errno.ENOTEMPTY);
    }
    EntryRecord entry = existing(parent, remove.getName());
    Inode inode = target(entry);
    requireRemovable(inode, remove.getDirectory());

    records.transaction().useReserve();
    detach(parent, remove.getName(), entry);
    unlink(inode);
    parent.modified(records.now());
    return saved();
  }

  FileReply.Builder rename(Rename rename) {
    RenameFlags flags = new RenameFlags(rename.getFlags());
    Refusals.unless(Errno.EINVAL, flags.areValid());
    Inode from = directory(rename.getParent());
    Inode to = directory(rename.getNewParent());
    EntryRecord source = existing(from, rename.getName());
    Optional<EntryRecord> taken = find(to, rename.getNewName());
    Refusals.when(Errno.EEXIST, !flags.mayReplace() && taken.isPresent());
    Refusals.when(Errno.ENOENT, flags.exchanges() && taken.isEmpty());
    Inode moved = target(source);
    boolean sameDirectory = from.id() == to.id();
    Refusals.when(Errno.EINVAL, !sameDirectory && isWithin(to, moved));
    if (taken.isPresent()) {
      Inode other = target(taken.get());
      if (other.id() == moved.id()) {
        // The caller cannot tell this rename from one that adds a name, and counts both.
        raiseNamesVersion(to);
        return saved();
      }
      Refusals.when(
          flags.exchanges() ? Errno.EINVAL : Errno.ENOTEMPTY,
          !sameDirectory && isWithin(from, other));
      if (!flags.exchanges()) {
        requireRemovable(other, moved.isDirectory());
      }
    }
    if (flags.leavesWhiteout()) {
      quota.require(FileLimits.PAGE_BYTES);
    }

    detach(from, rename.getName(), source);
    // Reusing a cookie keeps a concurrent listing from missing the name or meeting a file again.
    long cookie;
    if (taken.isPresent()) {
      Inode other = target(taken.get());
      cookie = taken.get().getCookie();
      detach(to, rename.getNewName(), taken.get());
      if (flags.exchanges()) {
        attach(from, rename.getName(), source.getCookie(), other);
        other.changed(records.now());
      } else {
        unlink(other);
      }
    } else {
      cookie = sameDirectory && !flags.leavesWhiteout() ? source.getCookie() : nextCookie(to);
    }
    if (flags.leavesWhiteout()) {
      leaveWhiteout(from, rename, source.getCookie());
    }
    attach(to, rename.getNewName(), cookie, moved);
    raiseNamesVersion(to);
    moved.changed(records.now());
    from.modified(records.now());
    to.modified(records.now());
    return saved();
  }

  /** The directory has had the name all along, so its version of names stays. */
  private void leaveWhiteout(Inode parent, Rename rename, long cookie) {
    Inode whiteout = newInode(parent, Inode.CHARACTER_DEVICE, 0, rename.getUid(), rename.getGid());
    new Xattrs(records, quota).store(whiteout, Map.of());
    attach(parent, rename.getName(), cookie, whiteout);
    records.save(whiteout);
  }

  private void requireRemovable(Inode inode, boolean asDirectory) {
    Refusals.when(Errno.ENOTDIR, asDirectory && !inode.isDirectory());
    Refusals.when(Errno.EISDIR, !asDirectory && inode.isDirectory());
    Refusals.when(
        Errno.ENOTEMPTY, asDirectory && !records.scan(Table.COOKIES.key(inode.id()), 1).isEmpty());
  }

  private boolean isWithin(Inode directory, Inode ancestor) {
    if (!ancestor.isDirectory()) {
      return false;
    }
    long id = directory.id();
    for (long depth = 0; id != ancestor.id() && id != FileLimits.ROOT_INODE; depth++) {
      if (depth > records.header().getInodes()) {
        throw Records.damaged("directory " + id + " is its own ancestor");
      }
      id = Inodes.require(records, id).record().getParent();
    }
    return id == ancestor.id();
  }

  private static void raiseNamesVersion(Inode directory) {
    long version = directory.attributes().getNamesVersion();
    if (version != 0) {
      directory.attributes().setNamesVersion(version + 1);
    }
  }

  private void noteName(Inode parent, ByteString name, long inode, long cookie) {
    records
        .changes()
        .add(
            NameState.newBuilder()
                .setParent(parent.id())
                .setName(name)
                .setInode(inode)
                .setCookie(cookie)
                .build());
  }

  private static long nextCookie(Inode directory) {
    long cookie = directory.record().getLastCookie() + 1;
    directory.record().setLastCookie(cookie);
    return cookie;
  }

  private void attach(Inode parent, ByteString name, long cookie, Inode inode) {
    EntryRecord.Builder entry = EntryRecord.newBuilder().setInode(inode.id()).setCookie(cookie);
    records.put(Table.ENTRIES.key(parent.id()).and(name), entry.build());
    records.put(Table.COOKIES.key(parent.id(), cookie), entry.setName(name).build());
    records.mark(Table.LINKS.key(inode.id(), parent.id(), cookie));
    noteName(parent, name, inode.id(), cookie);

    if (inode.isDirectory()) {
      inode.record().setParent(parent.id());
      parent.addLinks(1);
    }
  }

  private void detach(Inode parent, ByteString name, EntryRecord entry) {
    records.delete(Table.ENTRIES.key(parent.id()).and(name));
    records.delete(Table.COOKIES.key(parent.id(), entry.getCookie()));
    records.delete(Table.LINKS.key(entry.getInode(), parent.id(), entry.getCookie()));
    noteName(parent, name, 0, entry.getCookie());
    if (target(entry).isDirectory()) {
      parent.addLinks(-1);
    }
  }

  private void unlink(Inode inode) {
    inode.addLinks(inode.isDirectory() ? -2 : -1);
    inode.changed(records.now());
    if (inode.isOrphan()) {
      inode.record().setOrphanedAt(records.nextPosition());
      records.mark(Table.ORPHANS.key(records.nextPosition(), inode.id()));
    }
  }

  private FileReply.Builder saved() {
    FileReply.Builder reply = FileReply.newBuilder();
    for (Inode inode : involved.values()) {
      records.save(inode);
      reply.addChanged(inode.attributes());
    }
    return reply;
  }

  private Inode inode(long id) {
    return involved.computeIfAbsent(id, _ -> Inodes.require(records, id));
  }

  private Inode target(EntryRecord entry) {
    return involved.computeIfAbsent(
        entry.getInode(),
        id ->
            records
                .inode(id)
                .orElseThrow(() -> Records.damaged("an entry names the missing inode " + id)));
  }

  private Inode directory(long id) {
    Inode inode = inode(id);
    Refusals.unless(Errno.ENOTDIR, inode.isDirectory());
    Refusals.when(Errno.ENOENT, inode.isOrphan());
    return inode;
  }

  private EntryRecord existing(Inode parent, ByteString name) {
    return find(parent, name).orElseThrow(() -> Refusals.of(Errno.ENOENT));
  }

  private Optional<EntryRecord> find(Inode parent, ByteString name) {
    Refusals.when(Errno.ENOENT, name.isEmpty());
    Refusals.when(Errno.ENAMETOOLONG, name.size() > FileLimits.NAME_BYTES);
    Refusals.when(Errno.EINVAL, isDot(name) || contains(name, '/') || contains(name, '\0'));
    return records.get(Table.ENTRIES.key(parent.id()).and(name), EntryRecord.parser());
  }

  private static boolean isDot(ByteString name) {
    return List.of(DOT, DOT_DOT).contains(name);
  }

  static boolean contains(ByteString bytes, char character) {
    for (int index = 0; index < bytes.size(); index++) {
      if (bytes.byteAt(index) == character) {
        return true;
      }
    }
    return false;
  }
}
