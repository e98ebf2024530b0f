package io.kurve.metaserver.records;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.metaserver.records.v1.Header;
import io.kurve.metaserver.records.v1.InodeRecord;
import io.kurve.metaserver.records.v1.SessionRecord;
import io.kurve.metaserver.store.KeyValueStore;
import io.kurve.metaserver.store.Transaction;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** A file system's records within one transaction. Keeps the header's totals up to date. */
public final class Records {
  private static final int FIRST_FORMAT = 1;
  private static final int SECOND_FORMAT = 2;
  private static final int FORMAT = 3;
  private static final int PART_BYTES = KeyValueStore.MAX_VALUE_BYTES;

  /** Leaves space for the largest single deletion that may follow. */
  private static final int STEP_BYTES = KeyValueStore.MAX_TRANSACTION_BYTES / 16;

  /** Learns of each change in what an inode counts towards the totals, once it is applied. */
  public interface UsageListener {
    void changed(long inode, long bytes, int inodes);
  }

  /** A key with its value. */
  public record Row(Key key, ByteString value) {
    public <T> T as(Parser<T> parser) {
      return parse(value, parser);
    }
  }

  private final Transaction transaction;
  private final Instant now;
  private final UsageListener usage;
  private final Header.Builder header;
  private final VisibleChanges changes = new VisibleChanges();
  private Header storedHeader;
  private int writtenBytes;

  private Records(Transaction transaction, Instant now, UsageListener usage) {
    this.transaction = transaction;
    this.now = now;
    this.usage = usage;
    this.storedHeader =
        get(Table.HEADER.key(), Header.parser()).orElse(Header.getDefaultInstance());
    this.header = storedHeader.toBuilder();
  }

  /** Runs the operation, after creating the root directory if the store is empty. */
  public static <T> T within(
      Transaction transaction, Instant now, UsageListener usage, Function<Records, T> operation) {
    Records records = new Records(transaction, now, usage);
    records.open();
    T result = operation.apply(records);
    records.saveHeader();
    return result;
  }

  private void open() {
    if (header.getFormat() == 0) {
      header.setFormat(FIRST_FORMAT);
      Inode root = newInode(Inode.DIRECTORY | 0755);
      root.record().setParent(root.id());
      save(root);
      saveHeader();
    } else if (header.getFormat() < FIRST_FORMAT || header.getFormat() > FORMAT) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "the file system's records have format "
              + header.getFormat()
              + ", and this metaserver reads formats up to "
              + FORMAT,
          "upgrade the metaserver");
    } else if (isEnabled(Feature.UNRECOGNIZED)) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "the file system uses a feature that this metaserver lacks",
          "upgrade the metaserver");
    }
  }

  public int format() {
    return header.getFormat();
  }

  /** Whether the records have at least format 2. */
  public boolean isUpgraded() {
    return header.getFormat() >= SECOND_FORMAT;
  }

  /** A metaserver that reads only format 2 would not wait for its predecessor's leases (F41). */
  public boolean allowsLeases() {
    return header.getFormat() > SECOND_FORMAT;
  }

  /** Raises the records to at least format 2. Returns whether the format has changed. */
  public boolean upgrade() {
    return upgrade(SECOND_FORMAT);
  }

  /** Later formats only add fields and tables. Returns whether the format has risen. */
  public boolean upgrade(int format) {
    boolean rises = format > header.getFormat();
    transaction.useReserve();
    header.setFormat(Math.max(format, header.getFormat()));
    return rises;
  }

  public VisibleChanges changes() {
    return changes;
  }

  /** Whether every present and future mount has the feature (F21). */
  public boolean isEnabled(Feature feature) {
    return header.getEnabledList().contains(feature);
  }

  private void saveHeader() {
    Header changed = header.build();
    if (!changed.equals(storedHeader)) {
      put(Table.HEADER.key(), changed);
      storedHeader = changed;
    }
  }

  public Transaction transaction() {
    return transaction;
  }

  public Instant now() {
    return now;
  }

  /** Changes to it are stored with the transaction. */
  public Header.Builder header() {
    return header;
  }

  /** The first journal position that shows this transaction's writes. */
  public long nextPosition() {
    return transaction.position() + 1;
  }

  /** The journal position that shows all that this transaction has seen and done so far. */
  public long position() {
    saveHeader();
    return writtenBytes == 0 ? transaction.position() : nextPosition();
  }

  public int writtenBytes() {
    return writtenBytes;
  }

  /** Whether work of unlimited size must go on in another transaction. */
  public boolean stepIsFull() {
    return writtenBytes >= STEP_BYTES;
  }

  public boolean has(Key key) {
    return transaction.get(key.bytes()) != null;
  }

  public <T> Optional<T> get(Key key, Parser<T> parser) {
    return value(key).map(value -> parse(value, parser));
  }

  private Optional<ByteString> value(Key key) {
    return Optional.ofNullable(transaction.get(key.bytes())).map(ByteString::copyFrom);
  }

  public List<Row> scan(Key prefix, int limit) {
    return scan(prefix, prefix.end(), limit);
  }

  public List<Row> scan(Key from, Key to, int limit) {
    return transaction.scan(from.bytes(), to.bytes(), limit).stream()
        .map(entry -> new Row(Key.of(entry.key()), ByteString.copyFrom(entry.value())))
        .toList();
  }

  /** For tables whose size has a limit. */
  public <T> List<T> all(Table table, Parser<T> parser) {
    return scan(table.key(), Integer.MAX_VALUE).stream().map(row -> row.as(parser)).toList();
  }

  public void put(Key key, MessageLite record) {
    write(key, record.toByteString());
  }

  /** Stores a key without a value. */
  public void mark(Key key) {
    write(key, ByteString.EMPTY);
  }

  private void write(Key key, ByteString value) {
    writtenBytes += key.content().size() + value.size();
    transaction.put(key.bytes(), value.toByteArray());
  }

  public void delete(Key key) {
    writtenBytes += key.content().size();
    transaction.delete(key.bytes());
  }

  /** Reads a value that is split into parts of the store's largest size. Empty if absent. */
  public ByteString split(Key key) {
    ByteString joined = ByteString.EMPTY;
    for (long part = 0; joined.size() == part * PART_BYTES; part++) {
      joined = joined.concat(value(key.and(part)).orElse(ByteString.EMPTY));
    }
    return joined;
  }

  public <T> T split(Key key, Parser<T> parser) {
    return parse(split(key), parser);
  }

  /** Writes the parts that differ. An empty value deletes all parts. */
  public void putSplit(Key key, ByteString value) {
    ByteString old = split(key);
    for (int start = 0; start < Math.max(old.size(), value.size()); start += PART_BYTES) {
      Key part = key.and(start / PART_BYTES);
      if (start >= value.size()) {
        delete(part);
      } else if (start >= old.size() || !partAt(old, start).equals(partAt(value, start))) {
        write(part, partAt(value, start));
      }
    }
  }

  private static ByteString partAt(ByteString value, int start) {
    return value.substring(start, Math.min(value.size(), start + PART_BYTES));
  }

  public Optional<SessionRecord> session(long id) {
    return get(Table.SESSIONS.key(id), SessionRecord.parser());
  }

  public List<SessionRecord> sessions() {
    return all(Table.SESSIONS, SessionRecord.parser());
  }

  public void save(SessionRecord session) {
    put(Table.SESSIONS.key(session.getId()), session);
  }

  public Optional<Inode> inode(long id) {
    return get(Table.INODES.key(id), InodeRecord.parser()).map(Inode::stored);
  }

  /** Takes the next inode number. The caller saves the inode. */
  public Inode newInode(int mode) {
    header.setLastInode(header.getLastInode() + 1);
    return Inode.created(header.getLastInode(), mode, now);
  }

  public void save(Inode inode) {
    InodeRecord saved = inode.record().build();
    put(Table.INODES.key(inode.id()), saved);
    changes.add(saved.getAttributes());
    account(inode, inode.charge());
  }

  public void delete(Inode inode) {
    delete(Table.INODES.key(inode.id()));
    account(inode, 0);
  }

  private void account(Inode inode, long charge) {
    long earlier = inode.replaceStoredCharge(charge);
    long bytes = charge - earlier;
    int inodes = Long.signum(charge) - Long.signum(earlier);
    if (bytes != 0) {
      header.setUsedBytes(header.getUsedBytes() + bytes).setInodes(header.getInodes() + inodes);
      transaction.whenApplied(() -> usage.changed(inode.id(), bytes, inodes));
    }
  }

  private static <T> T parse(ByteString value, Parser<T> parser) {
    try {
      return parser.parseFrom(value);
    } catch (InvalidProtocolBufferException unreadable) {
      throw damaged("a record is unreadable: " + unreadable.getMessage());
    }
  }

  /** The error for records that contradict each other. */
  public static KurveException damaged(String what) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        "the file system's metadata is damaged: " + what,
        "run `kurve fs check`, and copy the readable files to a new file system");
  }
}
