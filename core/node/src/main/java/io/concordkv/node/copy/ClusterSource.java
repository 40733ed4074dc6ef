package io.concordkv.node.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.journal.JournalReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/// A cluster as the source of a copy job.
public final class ClusterSource implements JournalSource {
  private final ClusterLink link;
  private final String reader;
  private final Duration expiry;
  private final long pass;

  /// Whether a member may respond with a catalog that no quorum has confirmed.
  private boolean allowsStale;

  /// @param reader the name of the reader, with at most 200 characters
  /// @param expiry the time after the last [#retain] at which the cluster removes the reader
  public ClusterSource(ClusterLink link, String reader, Duration expiry) {
    this(link, reader, expiry, 0);
  }

  /// @param pass from [#pass]. Another cluster at the same address then refuses all calls
  public ClusterSource(ClusterLink link, String reader, Duration expiry, long pass) {
    this.link = link;
    this.reader = reader;
    this.expiry = expiry;
    this.pass = pass;
  }

  /// The number by which a primary knows the calls of its standby. It is no secret.
  public static long pass(long pairId, long standbyCluster) {
    return (pairId ^ standbyCluster) | 1;
  }

  /// Lets a backup read a former primary, too. Returns this source.
  public ClusterSource allowStale(boolean allowed) {
    allowsStale = allowed;
    return this;
  }

  private <T> void call(
      ClusterCall call,
      Consumer<ByteWriter> request,
      Function<ByteReader, T> answer,
      Completion<T> reply) {
    link.call(call, out -> request.accept(out.u64(pass)), answer, reply);
  }

  @Override
  public void retain(ShardPositions durable, Completion<Boolean> reply) {
    call(
        ClusterCall.RETAIN,
        new JournalReader(reader, expiry.toMillis(), 0, durable)::write,
        _ -> true,
        reply);
  }

  @Override
  public void release(Completion<Boolean> reply) {
    call(ClusterCall.RELEASE, out -> out.text(reader), _ -> true, reply);
  }

  @Override
  public void catalog(Completion<ClusterCatalog> reply) {
    if (pass != 0) {
      call(ClusterCall.CATALOG, _ -> {}, ClusterCatalog::read, reply);
      return;
    }
    call(
        ClusterCall.BACKUP_CATALOG,
        out -> out.flag(allowsStale),
        in ->
            ClusterCatalog.read(in).of(SourceIdentity.read(in).changedAt(in.list(ByteReader::u64))),
        reply);
  }

  @Override
  public void contentHash(long shard, long least, Completion<Optional<ContentHash>> reply) {
    call(
        ClusterCall.CONTENT_HASH,
        out -> out.varint(shard).varint(least),
        in -> in.remaining() == 0 ? Optional.empty() : Optional.of(ContentHash.read(in)),
        reply);
  }

  @Override
  public void positions(List<Long> shards, Completion<ShardPositions> reply) {
    call(
        ClusterCall.POSITIONS,
        out -> out.list(shards, ByteWriter::varint),
        ShardPositions::read,
        reply);
  }

  @Override
  public void recentPositions(Completion<ShardPositions> reply) {
    call(ClusterCall.RECENT_POSITIONS, _ -> {}, ShardPositions::read, reply);
  }

  @Override
  public void records(long shard, long after, Completion<Records> reply) {
    call(
        ClusterCall.RECORDS,
        out -> out.varint(shard).varint(after),
        in ->
            new Records(
                in.list(each -> item(each, JournalItem.Change.class)), in.flag(), in.varint()),
        reply);
  }

  @Override
  public void base(long shard, Bytes cursor, Completion<BasePart> reply) {
    call(
        ClusterCall.BASE,
        out -> out.varint(shard).bytes(cursor),
        in ->
            new BasePart(
                item(in, JournalItem.BasePiece.class),
                in.bytes(),
                in.remaining() == 0 ? null : item(in, JournalItem.BaseEnd.class)),
        reply);
  }

  /// The hash of the keys and their history up to `revision`, or up to the newest one if that is 0.
  public void hash(long shard, long revision, Completion<MvccStore.KeyspaceHash> reply) {
    call(ClusterCall.HASH, out -> out.varint(shard).varint(revision), ShardCalls::readHash, reply);
  }

  private static <T extends JournalItem> T item(ByteReader in, Class<T> type) {
    var item = JournalItem.read(in);
    if (!type.isInstance(item)) {
      throw new CorruptionError("the source has sent another item than a " + type.getSimpleName());
    }
    return type.cast(item);
  }
}
