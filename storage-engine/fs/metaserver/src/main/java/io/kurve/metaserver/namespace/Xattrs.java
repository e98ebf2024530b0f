package io.kurve.metaserver.namespace;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.SetXattr;
import io.kurve.fsprotocol.v1.XattrRef;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.XattrsRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The operations on extended attributes. All those of one inode form one record. */
record Xattrs(Records records, Quota quota) {
  private static final int CREATE = 1;
  private static final int REPLACE = 2;
  private static final int RECORD_BYTES = 128 << 10;

  /** The longest list of names that Linux returns. */
  private static final int LIST_BYTES = 64 << 10;

  private static final ByteString TERMINATOR = ByteString.copyFrom(new byte[1]);
  private static final ByteString USER = ByteString.copyFromUtf8("user.");
  private static final List<ByteString> PREFIXES =
      List.of(USER, ByteString.copyFromUtf8("trusted."), ByteString.copyFromUtf8("security."));

  FileReply.Builder get(XattrRef xattr) {
    Inode inode = Inodes.require(records, xattr.getInode());
    validate(xattr.getName());
    ByteString value = read(inode).get(xattr.getName());
    return value == null ? Refusals.reply(Errno.ENODATA) : FileReply.newBuilder().setValue(value);
  }

  FileReply.Builder list(long inode) {
    return FileReply.newBuilder().setValue(names(read(Inodes.require(records, inode))));
  }

  FileReply.Builder set(SetXattr set) {
    Inode inode = Inodes.require(records, set.getInode());
    Refusals.when(Errno.EINVAL, (set.getFlags() & ~(CREATE | REPLACE)) != 0);
    validate(set.getName());
    Refusals.when(Errno.E2BIG, set.getValue().size() > FileLimits.XATTR_VALUE_BYTES);
    Refusals.when(
        Errno.EPERM,
        set.getName().startsWith(USER) && inode.type() != Inode.REGULAR && !inode.isDirectory());
    Map<ByteString, ByteString> xattrs = read(inode);
    boolean existed = xattrs.put(set.getName(), set.getValue()) != null;
    Refusals.when(Errno.EEXIST, existed && (set.getFlags() & CREATE) != 0);
    Refusals.when(Errno.ENODATA, !existed && (set.getFlags() & REPLACE) != 0);
    return write(inode, xattrs);
  }

  FileReply.Builder remove(XattrRef xattr) {
    Inode inode = Inodes.require(records, xattr.getInode());
    validate(xattr.getName());
    Map<ByteString, ByteString> xattrs = read(inode);
    Refusals.when(Errno.ENODATA, xattrs.remove(xattr.getName()) == null);
    records.transaction().useReserve();
    return write(inode, xattrs);
  }

  private static void validate(ByteString name) {
    Refusals.when(Errno.ERANGE, name.isEmpty() || name.size() > FileLimits.NAME_BYTES);
    Refusals.when(Errno.EINVAL, Directories.contains(name, '\0') || PREFIXES.contains(name));
    Refusals.unless(Errno.EOPNOTSUPP, PREFIXES.stream().anyMatch(name::startsWith));
  }

  private Map<ByteString, ByteString> read(Inode inode) {
    Map<ByteString, ByteString> xattrs = new LinkedHashMap<>();
    if (inode.record().getXattrBytes() > 0) {
      records
          .split(Table.XATTRS.key(inode.id()), XattrsRecord.parser())
          .getXattrsList()
          .forEach(xattr -> xattrs.put(xattr.getName(), xattr.getValue()));
    }
    return xattrs;
  }

  private static ByteString names(Map<ByteString, ByteString> xattrs) {
    return ByteString.copyFrom(
        xattrs.keySet().stream().map(name -> name.concat(TERMINATOR)).toList());
  }

  private FileReply.Builder write(Inode inode, Map<ByteString, ByteString> xattrs) {
    XattrsRecord.Builder record = XattrsRecord.newBuilder();
    xattrs.forEach((name, value) ->
        record.addXattrs(XattrsRecord.Xattr.newBuilder().setName(name).setValue(value)));
    ByteString encoded = record.build().toByteString();
    Refusals.when(Errno.ENOSPC, encoded.size() > RECORD_BYTES || names(xattrs).size() > LIST_BYTES);
    quota.require(encoded.size() - (long) inode.record().getXattrBytes());

    records.putSplit(Table.XATTRS.key(inode.id()), encoded);
    inode.record().setXattrBytes(encoded.size());
    inode.changed(records.now());
    records.save(inode);
    return Inodes.reply(inode);
  }
}
