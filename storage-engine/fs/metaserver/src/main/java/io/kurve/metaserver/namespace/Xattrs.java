package io.kurve.metaserver.namespace;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.PosixAcl;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Make;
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

  /** The kernel reads an ACL of a FUSE file system into one page. */
  private static final int MAX_ACL_BYTES = 4096;

  /** The longest list of names that Linux returns. */
  private static final int LIST_BYTES = 64 << 10;

  private static final ByteString TERMINATOR = ByteString.copyFrom(new byte[1]);
  private static final ByteString USER = ByteString.copyFromUtf8("user.");
  private static final List<ByteString> PREFIXES =
      List.of(USER, ByteString.copyFromUtf8("trusted."), ByteString.copyFromUtf8("security."));

  /** What a new inode gets from its parent's default ACL, or else from the umask. */
  record Inheritance(int permissions, Map<ByteString, ByteString> xattrs) {
    int bytes() {
      return encode(xattrs).size();
    }
  }

  Inheritance inheritance(Inode parent, Make make) {
    int type = make.getMode() & Inode.TYPE_MASK;
    ByteString value =
        parent.attributes().getAclVersion() == 0 || type == Inode.SYMLINK
            ? null
            : read(parent).get(PosixAcl.DEFAULT);
    Map<ByteString, ByteString> inherited = new LinkedHashMap<>();
    if (value == null) {
      return new Inheritance(make.getMode() & Inodes.PERMISSIONS, inherited);
    }
    PosixAcl acl = storedAcl(parent, value);
    if (type == Inode.DIRECTORY) {
      inherited.put(PosixAcl.DEFAULT, value);
    }
    if (acl.isExtended()) {
      inherited.put(PosixAcl.ACCESS, value);
    }
    int requested = make.hasUnmaskedMode() ? make.getUnmaskedMode() : make.getMode();
    return new Inheritance(acl.modeOfNewFile(requested), inherited);
  }

  FileReply.Builder get(XattrRef xattr) {
    Inode inode = Inodes.require(records, xattr.getInode());
    validate(xattr.getName());
    ByteString value = read(inode).get(xattr.getName());
    if (value != null && xattr.getName().equals(PosixAcl.ACCESS)) {
      value = storedAcl(inode, value).withMode(inode.attributes().getMode());
    }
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
    if (PosixAcl.isName(set.getName())) {
      return setAcl(inode, set);
    }
    Refusals.when(
        Errno.EPERM,
        set.getName().startsWith(USER) && inode.type() != Inode.REGULAR && !inode.isDirectory());
    Map<ByteString, ByteString> xattrs = read(inode);
    boolean existed = xattrs.put(set.getName(), set.getValue()) != null;
    Refusals.when(Errno.EEXIST, existed && (set.getFlags() & CREATE) != 0);
    Refusals.when(Errno.ENODATA, !existed && (set.getFlags() & REPLACE) != 0);
    return write(inode, xattrs);
  }

  /** Mode and ACL change in one transaction (F30). Linux ignores the flags for ACLs. */
  private FileReply.Builder setAcl(Inode inode, SetXattr set) {
    boolean access = set.getName().equals(PosixAcl.ACCESS);
    Refusals.when(Errno.EOPNOTSUPP, inode.type() == Inode.SYMLINK);
    Refusals.unless(Errno.EACCES, access || inode.isDirectory());
    Refusals.when(Errno.E2BIG, set.getValue().size() > MAX_ACL_BYTES);
    PosixAcl acl = PosixAcl.parse(set.getValue()).orElseThrow(() -> Refusals.of(Errno.EINVAL));
    Map<ByteString, ByteString> xattrs = read(inode);
    if (access) {
      int mode = acl.modeAfterSetting(inode.attributes().getMode(), set.getClearsSetGroupId());
      inode.attributes().setMode(inode.type() | mode);
    }
    if (access && !acl.isExtended()) {
      xattrs.remove(set.getName());
    } else {
      xattrs.put(set.getName(), set.getValue());
    }
    return write(inode, xattrs);
  }

  private static PosixAcl storedAcl(Inode inode, ByteString value) {
    return PosixAcl.parse(value)
        .orElseThrow(() -> Records.damaged("inode " + inode.id() + " has an invalid ACL"));
  }

  FileReply.Builder remove(XattrRef xattr) {
    Inode inode = Inodes.require(records, xattr.getInode());
    validate(xattr.getName());
    Map<ByteString, ByteString> xattrs = read(inode);
    if (xattrs.remove(xattr.getName()) == null) {
      Refusals.unless(Errno.ENODATA, PosixAcl.isName(xattr.getName()));
      return Inodes.reply(inode);
    }
    records.transaction().useReserve();
    return write(inode, xattrs);
  }

  private void validate(ByteString name) {
    Refusals.when(Errno.ERANGE, name.isEmpty() || name.size() > FileLimits.NAME_BYTES);
    Refusals.when(Errno.EINVAL, Directories.contains(name, '\0') || PREFIXES.contains(name));
    Refusals.unless(
        Errno.EOPNOTSUPP,
        PosixAcl.isName(name)
            ? records.isEnabled(Feature.ACLS)
            : PREFIXES.stream().anyMatch(name::startsWith));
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

  private static ByteString encode(Map<ByteString, ByteString> xattrs) {
    XattrsRecord.Builder record = XattrsRecord.newBuilder();
    xattrs.forEach((name, value) ->
        record.addXattrs(XattrsRecord.Xattr.newBuilder().setName(name).setValue(value)));
    return record.build().toByteString();
  }

  private FileReply.Builder write(Inode inode, Map<ByteString, ByteString> xattrs) {
    ByteString encoded = encode(xattrs);
    Refusals.when(Errno.ENOSPC, encoded.size() > RECORD_BYTES || names(xattrs).size() > LIST_BYTES);
    quota.require(encoded.size() - (long) inode.record().getXattrBytes());

    store(inode, xattrs);
    inode.changed(records.now());
    records.save(inode);
    return Inodes.reply(inode);
  }

  /** The caller has checked the quota, and saves the inode. */
  void store(Inode inode, Map<ByteString, ByteString> xattrs) {
    ByteString encoded = encode(xattrs);
    if (!encoded.isEmpty() || inode.record().getXattrBytes() > 0) {
      records.putSplit(Table.XATTRS.key(inode.id()), encoded);
    }
    inode.record().setXattrBytes(encoded.size());
    boolean hasAcl = xattrs.keySet().stream().anyMatch(PosixAcl::isName);
    inode.attributes().setAclVersion(hasAcl ? records.nextPosition() : 0);
    // In format 1, an older metaserver could add an extended attribute and leave the flag set.
    inode.attributes().setNoXattrs(xattrs.isEmpty() && records.isUpgraded());
  }
}
