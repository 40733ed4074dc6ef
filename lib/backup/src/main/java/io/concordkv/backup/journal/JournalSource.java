package io.concordkv.backup.journal;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The journals of a cluster, for one reader. Each call ends within seconds, and may be repeated
/// after a failure. A call for a dropped shard fails with `KEYSPACE_NOT_FOUND`.
public interface JournalSource {
  /// @param records those behind the requested position, without a gap; about 512 KiB at most
  /// @param needsBase whether the journal lacks the next record
  /// @param position the newest position of the shard
  record Records(List<JournalItem.Change> records, boolean needsBase, long position) {}

  /// @param cursor asks for the next piece
  /// @param end set in the last part
  record BasePart(JournalItem.BasePiece piece, Bytes cursor, JournalItem.@Nullable BaseEnd end) {}

  /// Registers the reader or renews it. Call it first, and then at least once a minute. The source
  /// keeps the records behind `durable`, and all of other shards, within the size of its journals.
  void retain(ShardPositions durable, Completion<Boolean> reply);

  /// Removes the reader.
  void release(Completion<Boolean> reply);

  /// Reads the catalog linearizably.
  void catalog(Completion<ClusterCatalog> reply);

  /// Reads the positions of `shards` linearizably. A dropped shard has [ShardPositions#DROPPED]. A
  /// shard that does not respond is absent from the result.
  void positions(List<Long> shards, Completion<ShardPositions> reply);

  /// The positions that the leaders have applied, without waking idle shards. They may be stale,
  /// and shards without a leader are absent.
  void recentPositions(Completion<ShardPositions> reply);

  void records(long shard, long after, Completion<Records> reply);

  /// Reads a part of a base. An empty `cursor` freezes a new base, which has all acknowledged
  /// writes. After a failure, begin again with an empty one. An unused cursor ends after a minute.
  void base(long shard, Bytes cursor, Completion<BasePart> reply);

  /// Hashes a shard at `least` or a later position. Only for a source with known ids. The result is
  /// empty while the source still computes it.
  default void contentHash(long shard, long least, Completion<Optional<ContentHash>> reply) {
    reply.failed(new ConcordException(ErrorCode.MEMBERS_TOO_OLD));
  }
}
