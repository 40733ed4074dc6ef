package io.concordkv.client;

import io.concordkv.client.internal.watch.ShardCursor;
import io.concordkv.client.internal.watch.SharedWatches;
import io.concordkv.client.internal.watch.WatchBuffer;
import io.concordkv.client.internal.watch.WatchConnection;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.WatchPosition;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// How far a watch has come, and the call that continues it there.
///
/// A revision is valid in one shard, and a split can divide a range. So a range that starts at a
/// revision in a sharded keyspace first asks for its shard, and then continues with a cursor.
final class WatchProgress {
  private enum Mode {
    /// etcd's watch, from a revision.
    REVISION,
    /// A watch over shards, of which only the first response is used.
    LOCATING,
    /// The cursor is made from the revision, and no member has advanced it.
    LOCATED,
    CURSOR
  }

  private final WatchCreateRequest request;
  private final io.concordkv.client.internal.watch.WatchPosition position;
  private ShardCursor cursor;
  private Mode mode;
  private boolean mayLocate;

  /// @param start the position in each shard of a sharded keyspace, or an empty list if `request`
  ///   has the start
  WatchProgress(WatchCreateRequest request, List<WatchPosition> start) {
    this.request = request;
    this.position =
        new io.concordkv.client.internal.watch.WatchPosition(request.getStartRevision());
    this.cursor = new ShardCursor(start);
    this.mode = cursor.known() ? Mode.CURSOR : Mode.REVISION;
    // Only etcd's watch can request a progress notification.
    this.mayLocate =
        request.getStartRevision() > 0
            && !request.getRangeEnd().isEmpty()
            && !request.getProgressNotify();
  }

  boolean overShards() {
    return mode != Mode.REVISION;
  }

  /// Whether the watch has started at a revision, and has a cursor in a single shard.
  private boolean isLocated() {
    return position.known() && cursor.positions().size() == 1;
  }

  /// The first revision that is not completely delivered, or 0 if the whole range has no single
  /// one.
  private long revision() {
    if (isLocated()) {
      return cursor.positions().get(0).getRevision() + 1;
    }
    return cursor.known() ? 0 : position.revision();
  }

  WatchBuffer.Cursor cursor() {
    return new WatchBuffer.Cursor(revision(), cursor.positions());
  }

  WatchConnection connect(
      SharedWatches member,
      String token,
      boolean sharded,
      Consumer<WatchConnection.Arrival> receiver) {
    if (mode == Mode.REVISION && sharded) {
      mode = !position.known() ? Mode.CURSOR : mayLocate ? Mode.LOCATING : mode;
    }
    if (overShards()) {
      return member.watch(cursor.resume(request), token, receiver);
    }
    // Progress notifications keep the position of a quiet watch ahead of compactions.
    var create = position.resume(request).toBuilder().setProgressNotify(true);
    return member.watch(create.build(), sharded, token, receiver);
  }

  /// Takes the shards of the range from a first response, if the call was made only for them. Then
  /// it returns true, and the watch needs a new call.
  boolean locate(List<WatchPosition> shards) {
    if (mode != Mode.LOCATING) {
      return false;
    }
    mayLocate = false;
    // Members refuse a revision for several shards, and say why.
    mode = shards.size() == 1 ? Mode.LOCATED : Mode.REVISION;
    if (mode == Mode.LOCATED) {
      // Revision 1 has no events.
      long reached = Math.max(1, position.revision() - 1);
      cursor.advance(List.of(shards.getFirst().toBuilder().setRevision(reached).build()));
    }
    return true;
  }

  /// Returns to the revision if a member refuses the cursor that was made from it. etcd's watch
  /// then names the oldest revision that is left.
  boolean fallBack() {
    if (mode != Mode.LOCATED) {
      return false;
    }
    mode = Mode.REVISION;
    cursor = new ShardCursor(List.of());
    return true;
  }

  /// Advances by a message. Returns its new part, or null if it has none for the reader.
  @Nullable WatchResponse advance(WatchResponse message, List<WatchPosition> positions) {
    mayLocate = false;
    if (mode == Mode.LOCATED && !positions.equals(cursor.positions())) {
      mode = Mode.CURSOR;
    }
    cursor.advance(positions);
    var fresh =
        overShards() ? withHeader(ShardCursor.filter(request, message)) : position.advance(message);
    return fresh == null || (fresh.getEventsCount() == 0 && !request.getProgressNotify())
        ? null
        : fresh;
  }

  private WatchResponse withHeader(WatchResponse message) {
    return isLocated()
        ? message.toBuilder()
            .setHeader(ResponseHeader.newBuilder().setRevision(revision() - 1))
            .build()
        : message;
  }
}
