package io.concordkv.node.shadow;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.shard.ShardStateMachine;

/// The shadow of a keyspace at one log position. [ShadowTable] explains the first components.
///
/// @param ageMillis the time since the last update, by the clocks of two members
/// @param compactRevision the revision of the last compaction, or 0 if there was none
/// @param sizeBytes the size of the replica's files and memtables
public record ShadowState(
    ShadowMode mode,
    boolean copiesUsers,
    long owner,
    long version,
    long differsAt,
    Bytes report,
    long ageMillis,
    long revision,
    long compactRevision,
    long keys,
    long sizeBytes,
    boolean hasUsers,
    boolean authEnabled,
    long authRevision) {
  /// On the loop.
  public static ShadowState of(ShardStateMachine shard, long nowMillis) {
    var shadow = shard.tables().shadow();
    var store = shard.store();
    var sizes = shard.engine().sizes();
    return new ShadowState(
        shadow.mode(),
        shadow.copiesUsers(),
        shadow.owner(),
        shadow.version(),
        shadow.differsAt(),
        shadow.report(),
        Math.max(0, nowMillis - shadow.updatedMillis()),
        store.revision(),
        Math.max(0, store.compactRevision()),
        store.count(Span.prefix(Bytes.EMPTY)),
        sizes.disk() + sizes.memory(),
        shard.auth().bytes() > 0,
        shard.auth().enabled(),
        shard.auth().revision());
  }
}
