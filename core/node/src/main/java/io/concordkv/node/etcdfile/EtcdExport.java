package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Sha256;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.mvcc.store.KeyspaceExport;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.raft.LogPosition;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The state of a member as the content of `etcdctl snapshot save`: a database that etcd 3.4 and
/// later can read, then its SHA-256. It holds the newest version of each key, as after a
/// compaction.
///
/// The members are left out, since a restoration replaces them. The file names no storage version:
/// etcd then takes it for one of release 3.5 and upgrades it if needed.
///
/// Workers read it, one call at a time. Close it afterwards.
public final class EtcdExport implements AutoCloseable {
  /// The size of a blob. The last one of the database may be shorter.
  private static final int BLOB_BYTES = 32 << 10;

  /// Buckets that every etcd has and that are empty here.
  private static final List<String> EMPTY = List.of("cluster", "members", "members_removed");

  private final KeyspaceExport keyspace;
  private final List<Alarm> alarms;
  private final AuthCopy auth;
  private final LogPosition applied;
  private final OmittedData omitted;
  private final boolean shadow;
  private final MessageDigest digest = Sha256.start();

  /// The database, or null before it is opened.
  private @Nullable BoltWriter file;

  /// The bytes of the current part that are not sent yet.
  private Bytes rest = Bytes.EMPTY;

  /// Whether the last blob has been returned.
  private boolean complete;

  public EtcdExport(
      KeyspaceExport keyspace, List<Alarm> alarms, AuthCopy auth, LogPosition applied) {
    this(keyspace, alarms, auth, applied, OmittedData.NONE, false);
  }

  /// @param omitted the file names this data, so that its readers can warn
  /// @param shadow whether the clients of the keyspace use etcd
  public EtcdExport(
      KeyspaceExport keyspace,
      List<Alarm> alarms,
      AuthCopy auth,
      LogPosition applied,
      OmittedData omitted,
      boolean shadow) {
    this.shadow = shadow;
    this.omitted = omitted;
    this.auth = auth;
    this.keyspace = keyspace;
    this.alarms = alarms;
    this.applied = applied;
  }

  private record Pair(Bytes key, Bytes value) implements BoltBucket.Row {
    @Override
    public int valueBytes() {
      return value.length();
    }
  }

  /// Determines the size of the database without its SHA-256. Call it once, first.
  public long open() {
    var buckets = new TreeMap<String, BoltBucket>();
    EMPTY.forEach(name -> buckets.put(name, BoltBucket.of(List.of())));
    buckets.put(EtcdRows.KEY, new BoltBucket(this::versions));
    buckets.put(
        EtcdRows.LEASE, BoltBucket.of(keyspace.leases().stream().map(EtcdExport::row).toList()));
    buckets.put(
        EtcdRows.ALARM,
        BoltBucket.of(
            alarms.stream().map(alarm -> new Pair(EtcdRows.alarm(alarm), Bytes.EMPTY)).toList()));
    buckets.put(EtcdRows.META, BoltBucket.of(meta()));
    var enabled = Bytes.wrap(new byte[] {(byte) (auth.enabled() ? 1 : 0)});
    buckets.put(
        EtcdAuthRows.AUTH,
        BoltBucket.of(
            List.of(
                new Pair(EtcdAuthRows.ENABLED, enabled),
                new Pair(EtcdAuthRows.REVISION, EtcdRows.number(auth.revision())))));
    buckets.put(
        EtcdAuthRows.USERS,
        BoltBucket.of(
            auth.users().stream()
                .map(user -> new Pair(Bytes.of(user.name()), EtcdAuthRows.user(user)))
                .toList()));
    buckets.put(
        EtcdAuthRows.ROLES,
        BoltBucket.of(
            auth.roles().stream()
                .map(role -> new Pair(Bytes.of(role.name()), EtcdAuthRows.role(role)))
                .toList()));
    addNames(buckets, EtcdRows.OMITTED_KEYSPACES, omitted.keyspaces());
    addNames(buckets, EtcdRows.OMITTED_TRANSACTIONS, omitted.transactions());
    addNames(buckets, EtcdRows.OMITTED_DECLARATIONS, omitted.declarations());
    if (shadow) {
      var revision = new Pair(EtcdRows.number(keyspace.revision()), Bytes.EMPTY);
      buckets.put(EtcdRows.SHADOW, BoltBucket.of(List.of(revision)));
    }
    file = new BoltWriter(buckets);
    return file.bytes();
  }

  private static void addNames(Map<String, BoltBucket> buckets, String bucket, List<String> names) {
    if (!names.isEmpty()) {
      var rows = names.stream().map(name -> new Pair(Bytes.of(name), Bytes.EMPTY));
      buckets.put(bucket, BoltBucket.of(rows.toList()));
    }
  }

  /// A lease has its full time, because a client may renew it after the snapshot.
  private static Pair row(StoredLease lease) {
    return new Pair(EtcdRows.number(lease.id()), EtcdRows.lease(lease));
  }

  public OmittedData omitted() {
    return omitted;
  }

  private List<Pair> meta() {
    var compacted = EtcdRows.revision(keyspace.revision(), 0, false);
    return List.of(
        new Pair(EtcdRows.CONSISTENT_INDEX, EtcdRows.number(applied.index())),
        new Pair(EtcdRows.FINISHED_COMPACTION, compacted),
        new Pair(EtcdRows.SCHEDULED_COMPACTION, compacted),
        new Pair(EtcdRows.TERM, EtcdRows.number(applied.term())));
  }

  private BoltBucket.Rows versions() {
    var pass = keyspace.pass();
    return () -> {
      var version = pass.next();
      return version == null ? null : row(version);
    };
  }

  private BoltBucket.Row row(KeyspaceExport.Version version) {
    var pair = version.pair();
    return new BoltBucket.Row() {
      @Override
      public Bytes key() {
        return EtcdRows.revision(pair.modRevision(), version.sub(), version.tombstone());
      }

      @Override
      public int valueBytes() {
        return EtcdRows.pairBytes(pair, version.valueBytes());
      }

      @Override
      public Bytes value() {
        return EtcdRows.pair(pair, keyspace.value(version));
      }
    };
  }

  /// The next blobs, together at least `bytes`, unless the end is reached. The last blob of all is
  /// the SHA-256; after it, the result is empty.
  public List<Bytes> next(int bytes) {
    var blobs = new ArrayList<Bytes>();
    long size = 0;
    while (!complete && size < bytes) {
      var blob = blob();
      if (blob.isEmpty()) {
        complete = true;
        blob = Bytes.wrap(digest.digest());
      } else {
        digest.update(blob.toByteBuffer());
      }
      blobs.add(blob);
      size += blob.length();
    }
    return blobs;
  }

  /// The next blob of the database; empty at the end.
  private Bytes blob() {
    if (rest.isEmpty()) {
      rest = part();
    }
    if (rest.length() >= BLOB_BYTES) {
      var blob = rest.slice(0, BLOB_BYTES);
      rest = rest.slice(BLOB_BYTES);
      return blob;
    }
    // Small pages are collected, so that all blobs but the last are full.
    var out = new ByteWriter(BLOB_BYTES);
    while (!rest.isEmpty() && out.size() < BLOB_BYTES) {
      int length = Math.min(rest.length(), BLOB_BYTES - out.size());
      out.raw(rest.slice(0, length));
      rest = rest.slice(length);
      rest = rest.isEmpty() ? part() : rest;
    }
    return out.finish();
  }

  private Bytes part() {
    var part = file == null ? null : file.next();
    return part == null ? Bytes.EMPTY : part;
  }

  @Override
  public void close() {
    keyspace.close();
  }
}
