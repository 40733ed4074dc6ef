package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.Sha256;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.shard.OmittedData;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.zip.CRC32C;

/// A file of `etcdctl snapshot save`, from etcd or from this server, or the file `member/snap/db`
/// of a stopped etcd. Reads block.
public final class EtcdSnapshotFile implements AutoCloseable {
  private static final int SECTOR_BYTES = 512;
  private static final int DIGEST_BYTES = 32;
  private static final int STEP_BYTES = 1 << 20;

  private final StoredFile file;
  private final BoltReader database;

  private EtcdSnapshotFile(StoredFile file) {
    this.file = file;
    database = new BoltReader(file);
  }

  /// Fails with a [CorruptionError] if the file is no database of etcd.
  public static EtcdSnapshotFile open(FileSystem files, String path) {
    return of(files.open(path, FileSystem.Mode.READ));
  }

  /// Reads a snapshot from an open file. The result closes the file, and so does a failure.
  public static EtcdSnapshotFile of(StoredFile file) {
    boolean opened = false;
    try {
      var snapshot = new EtcdSnapshotFile(file);
      opened = true;
      return snapshot;
    } finally {
      if (!opened) {
        file.close();
      }
    }
  }

  /// What `etcdutl snapshot status` shows.
  ///
  /// @param hash the CRC-32C of all names, keys and values
  /// @param revision the newest revision
  /// @param totalKeys the number of existing keys
  /// @param totalBytes the size of the database
  /// @param version the storage version; empty before etcd 3.6
  public record Status(int hash, long revision, long totalKeys, long totalBytes, String version) {}

  /// Whether the file ends with a SHA-256. A file that was copied from a data directory has none.
  public boolean hasDigest() {
    return file.size() % SECTOR_BYTES == DIGEST_BYTES;
  }

  /// Compares the content with the SHA-256 at its end. Fails with a [CorruptionError] if they
  /// differ or if there is none.
  public void verify() {
    if (!hasDigest()) {
      throw new CorruptionError(
          "the snapshot "
              + file.path()
              + " has no checksum: use --skip-hash-check if it was copied from a data directory");
    }
    var digest = Sha256.start();
    long end = file.size() - DIGEST_BYTES;
    for (long at = 0; at < end; at += STEP_BYTES) {
      digest.update(read(at, (int) Math.min(STEP_BYTES, end - at)));
    }
    if (!ByteBuffer.wrap(digest.digest()).equals(read(end, DIGEST_BYTES))) {
      throw new CorruptionError(
          "the snapshot " + file.path() + " is damaged: its checksum does not match");
    }
  }

  private ByteBuffer read(long at, int length) {
    var buffer = ByteBuffer.allocate(length);
    file.read(at, buffer);
    return buffer.clear();
  }

  /// Reads everything. Needs memory for all keys.
  public Status status() {
    var hash = new CRC32C();
    var keys = new HashSet<Bytes>();
    long revision = 0;
    var buckets = database.names();
    while (buckets.next()) {
      hash.update(buckets.key().toByteBuffer());
      boolean versions = buckets.key().equals(Bytes.of(EtcdRows.KEY));
      var rows = buckets.bucket();
      while (rows.next()) {
        hash.update(rows.key().toByteBuffer());
        hash.update(rows.value().toByteBuffer());
        if (versions) {
          var at = EtcdRows.Revision.read(rows.key());
          var key = EtcdRows.pair(rows.value(), at.main()).key();
          revision = at.main();
          if (at.tombstone()) {
            keys.remove(key);
          } else {
            keys.add(key.detached());
          }
        }
      }
    }
    var version = meta(EtcdRows.STORAGE_VERSION);
    return new Status(
        (int) hash.getValue(), revision, keys.size(), database.bytes(), version.toUtf8());
  }

  private Bytes meta(Bytes name) {
    return value(EtcdRows.META, name);
  }

  private Bytes value(String bucket, Bytes name) {
    var rows = database.rows(bucket);
    while (rows.next()) {
      if (rows.key().equals(name)) {
        return rows.value();
      }
    }
    return Bytes.EMPTY;
  }

  /// The compact revision up to which superseded versions are deleted, or -1 if the store was never
  /// compacted.
  public long finishedCompaction() {
    return compaction(EtcdRows.FINISHED_COMPACTION);
  }

  /// The last compact revision, or -1 if the store was never compacted.
  public long compactRevision() {
    return Math.max(finishedCompaction(), compaction(EtcdRows.SCHEDULED_COMPACTION));
  }

  private long compaction(Bytes name) {
    var revision = meta(name);
    return revision.isEmpty() ? -1 : EtcdRows.Revision.read(revision).main();
  }

  /// Gives each lease to `consumer`, with the remaining seconds of its last checkpoint, or 0 if it
  /// has no checkpoint.
  public void eachLeaseWithTime(ObjLongConsumer<StoredLease> consumer) {
    var rows = database.rows(EtcdRows.LEASE);
    while (rows.next()) {
      EtcdRows.lease(rows.value(), consumer);
    }
  }

  /// The last log entry that the database contains.
  public long appliedIndex() {
    var index = meta(EtcdRows.CONSISTENT_INDEX);
    return index.isEmpty() ? 0 : new ByteReader(index).u64();
  }

  /// The data that the member left out when it wrote the file.
  public OmittedData omitted() {
    return new OmittedData(
        names(EtcdRows.OMITTED_KEYSPACES),
        names(EtcdRows.OMITTED_TRANSACTIONS),
        names(EtcdRows.OMITTED_DECLARATIONS));
  }

  /// The revision at which the file was saved from a keyspace whose clients used etcd, or 0 if it
  /// was not. An etcd that was restored from such a file passes the mark on to its own snapshots.
  public long shadowRevision() {
    var rows = database.rows(EtcdRows.SHADOW);
    return rows.next() ? ByteBuffer.wrap(rows.key().toArray()).getLong() : 0;
  }

  private List<String> names(String bucket) {
    var names = new ArrayList<String>();
    var rows = database.rows(bucket);
    while (rows.next()) {
      names.add(rows.key().toUtf8());
    }
    return names;
  }

  /// The users and roles.
  public AuthCopy auth() {
    var enabled = value(EtcdAuthRows.AUTH, EtcdAuthRows.ENABLED);
    var stored = value(EtcdAuthRows.AUTH, EtcdAuthRows.REVISION);
    long revision = stored.isEmpty() ? 1 : new ByteReader(stored).u64();
    var users = new ArrayList<AuthUser>();
    var roles = new ArrayList<AuthRole>();
    var rows = database.rows(EtcdAuthRows.USERS);
    while (rows.next()) {
      users.add(EtcdAuthRows.user(rows.value(), revision));
    }
    rows = database.rows(EtcdAuthRows.ROLES);
    while (rows.next()) {
      roles.add(EtcdAuthRows.role(rows.value()));
    }
    return AuthCopy.withoutDeletions(
        !enabled.isEmpty() && enabled.at(0) == 1, revision, users, roles);
  }

  /// A cursor over all versions in the order of their revisions. It starts before the first one.
  public final class Versions {
    private final BoltReader.Rows rows = database.rows(EtcdRows.KEY);

    /// The revision of the last row that was read.
    private EtcdRows.Revision at = new EtcdRows.Revision(0, 0, false);

    /// Goes to the next version; false at the end.
    public boolean next() {
      boolean more = rows.next();
      at = more ? EtcdRows.Revision.read(rows.key()) : at;
      return more;
    }

    public long revision() {
      return at.main();
    }

    /// The number of the change within its revision.
    public int sub() {
      return (int) at.sub();
    }

    /// Whether the change deleted the key.
    public boolean tombstone() {
      return at.tombstone();
    }

    /// The pair. The key is empty for a revision without a change.
    public KeyValue pair() {
      return EtcdRows.pair(rows.value(), at.main());
    }
  }

  public Versions versions() {
    return new Versions();
  }

  @Override
  public void close() {
    file.close();
  }
}
