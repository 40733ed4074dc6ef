package io.concordkv.node;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.store.KeyspaceImport;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import io.concordkv.node.limits.NodeSizes;
import io.concordkv.node.table.MembershipReset;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import java.time.Duration;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Turns a snapshot of etcd into the data directory of a founder of a new cluster, with all keys,
/// their history and their leases. Every founder gets the same files.
///
/// A worker reads the snapshot in parts of about 1 MiB, and the loop writes them, so the memory is
/// bounded. Users and roles stay; alarms of the snapshot are left out.
public final class EtcdRestoration {
  private static final int STEP_BYTES = 1 << 20;
  private static final Duration STALL = Duration.ofMillis(1);

  private final Env env;
  private final NodeConfig config;
  private final Bootstrap bootstrap;
  private final EtcdSnapshotFile snapshot;
  private final RestoredRevision revision;
  private final Consumer<SnapshotRestoration.Done> then;
  private final LsmEngine engine;
  private final KeyspaceImport keyspace;
  private final EtcdSnapshotFile.Versions versions;
  private final TreeMap<Long, Long> leaseTimes = new TreeMap<>();

  /// The bytes written since the last flush.
  private long unflushedBytes;

  /// The revision of the last change of a key that has been read.
  private long lastChange;

  private record Part(WriteBatch batch, boolean last) {}

  private EtcdRestoration(
      Env env,
      NodeConfig config,
      Bootstrap bootstrap,
      EtcdSnapshotFile snapshot,
      RestoredRevision revision,
      Consumer<SnapshotRestoration.Done> then) {
    this.env = env;
    this.config = config;
    this.bootstrap = bootstrap;
    this.snapshot = snapshot;
    this.revision = revision;
    this.then = then;
    engine =
        LsmEngine.openDeterministic(env, "state", NodeSizes.forImport(config.lsm(), env.memory()));
    keyspace = new KeyspaceImport(config.mvcc(), snapshot.finishedCompaction());
    versions = snapshot.versions();
  }

  /// Writes to the empty data directory of `env`, then runs `then`. On the loop. Close `snapshot`
  /// after that. Fails with a [ConcordException] if the directory belongs to a node.
  ///
  /// @param revision with a raised one, leases get their full time, because clients of the old
  ///   cluster may have renewed them after the snapshot
  public static void run(
      Env env,
      NodeConfig config,
      Bootstrap bootstrap,
      EtcdSnapshotFile snapshot,
      RestoredRevision revision,
      Consumer<SnapshotRestoration.Done> then) {
    SnapshotRestoration.refuseSettled(env.files());
    env.files().createDirectories("");
    var restoration = new EtcdRestoration(env, config, bootstrap, snapshot, revision, then);
    restoration.write(restoration.leases());
  }

  private Part leases() {
    var batch = new WriteBatch();
    snapshot.eachLeaseWithTime((lease, remainingSeconds) -> {
      keyspace.lease(lease.id(), lease.ttlSeconds(), batch);
      if (remainingSeconds > 0 && revision.isKept()) {
        leaseTimes.put(lease.id(), remainingSeconds);
      }
    });
    return new Part(batch, false);
  }

  private void step() {
    env.workers().run(Lane.BACKGROUND, this::read, env.loop(), this::write);
  }

  private Part read() {
    var batch = new WriteBatch();
    boolean more = true;
    while (batch.bytes() < env.limit("etcd-file/restore-bytes", STEP_BYTES, 2000) && more) {
      more = versions.next();
      if (more) {
        var pair = versions.pair();
        keyspace.revision(versions.revision());
        // A restoration by etcd that raises the revision leaves a row without a key.
        if (!pair.key().isEmpty()) {
          lastChange = versions.revision();
          keyspace.version(pair, versions.sub(), versions.tombstone(), batch);
        }
      }
    }
    return new Part(batch, !more);
  }

  /// The engine starts a memtable after a fixed number of bytes, so all founders get equal files.
  private void write(Part part) {
    engine.write(part.batch);
    unflushedBytes += part.batch.bytes();
    if (part.last) {
      finish();
      return;
    }
    if (unflushedBytes >= config.lsm().memtables().bytes()) {
      engine.rotateMemtable();
      unflushedBytes = 0;
    }
    resume();
  }

  private void resume() {
    if (engine.stalled()) {
      env.loop().after(STALL, this::resume);
    } else {
      step();
    }
  }

  private void finish() {
    var batch = new WriteBatch();
    // A compaction may have deleted the last changes.
    keyspace.revision(snapshot.compactRevision());
    keyspace.complete(snapshot.compactRevision(), batch);
    var auth = snapshot.auth();
    auth.write(batch);
    // A later change proves that the file is from an etcd that has served clients since.
    if (snapshot.shadowRevision() >= Math.max(1, lastChange)) {
      MembershipReset.closeShadowCopy(batch);
    }
    engine.write(MembershipReset.begin(batch, auth.used()));
    engine.rotateMemtable();
    engine.whenDurable(() -> {
      engine.close();
      SnapshotRestoration.run(
          env, config, bootstrap, revision, leaseTimes, snapshot.omitted(), then);
    });
  }
}
