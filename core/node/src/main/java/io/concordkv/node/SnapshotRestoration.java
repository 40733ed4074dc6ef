package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.mvcc.store.KeyspaceImport;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.node.table.MembershipReset;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.transfer.LsmCheckpoint;
import io.concordkv.transport.SilentTransport;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Turns a directory with a restored snapshot into the data directory of a founder of a new
/// cluster. Every founder gets the same state and continues from its end.
///
/// The identity is written last: no node starts here before that.
public final class SnapshotRestoration {
  /// @param index the last log entry that the state contains
  /// @param omitted the data of the old cluster that the new one lacks
  public record Done(long cluster, long member, long index, OmittedData omitted) {}

  private SnapshotRestoration() {}

  /// Copies the snapshot in the directory `snapshot` to `state`, the new state directory of a data
  /// directory. Checks all files first: an unfinished or damaged snapshot is a
  /// [io.concordkv.base.CorruptionError], and `state` is not created. Blocks.
  public static void place(FileSystem files, String snapshot, String state) {
    LsmCheckpoint.restore(files, snapshot, state);
  }

  /// Blocks, except for the last syncs; `then` runs after them. On the loop.
  ///
  /// Fails with a [ConcordException] if there is no state, or if a new member would get the id of
  /// an old one. The old cluster may still run, and the two must never connect.
  public static void run(
      Env env,
      NodeConfig config,
      Bootstrap bootstrap,
      RestoredRevision revision,
      Consumer<Done> then) {
    run(env, config, bootstrap, revision, new TreeMap<>(), OmittedData.NONE, then);
  }

  /// @param leaseTimes the remaining seconds of leases that do not get their full time
  /// @param known omitted data that the state does not show
  static void run(
      Env env,
      NodeConfig config,
      Bootstrap bootstrap,
      RestoredRevision revision,
      Map<Long, Long> leaseTimes,
      OmittedData known,
      Consumer<Done> then) {
    refuseSettled(env.files());
    long directoryId = MemberIdentity.newDirectoryId(env);
    var identity = MemberIdentity.of(bootstrap, directoryId);
    var engine = LsmEngine.openDeterministic(env, "state", config.lsm());
    var omitted = known.plus(OmittedData.read(engine));
    var mark = MembershipReset.refound(env.clock(), engine, identity.first(), leaseTimes);
    if (!revision.isKept()) {
      var batch = new WriteBatch();
      if (revision.raisedByLeader()) {
        ShardJournal.requireFirstBump(engine, batch);
      } else {
        KeyspaceImport.bump(engine, config.mvcc(), saved -> saved + revision.bump(), batch);
      }
      engine.write(batch.mark(mark.last().index()));
    }
    var done = new Done(identity.cluster(), identity.member(), mark.last().index(), omitted);
    // A regular flush point, so that the files of the founders are equal from the start.
    engine.rotateMemtable();
    engine.whenDurable(() -> {
      engine.close();
      found(env, config, identity, mark, () -> then.accept(done));
    });
  }

  /// Fails with a [ConcordException] if `files` is the data directory of a node.
  public static void refuseSettled(FileSystem files) {
    if (MemberIdentity.isSettled(files)) {
      throw new ConcordException(
          ErrorCode.MEMBER_EXISTS,
          files.describe("") + " is the directory of a node: restore into an empty one");
    }
  }

  private static void found(
      Env env, NodeConfig config, MemberIdentity identity, SnapshotMark mark, Runnable then) {
    var host =
        ReplicaHost.open(env, new SilentTransport(), config.host(identity.member()), (_, _) -> {});
    host.log()
        .found(
            Node.GROUP,
            mark,
            () -> {
              host.close();
              identity.write(env.files());
              then.run();
            });
  }
}
