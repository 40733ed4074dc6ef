package io.concordkv.cli.shadow;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ShadowEdit;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Replaces the data of a shadow by a snapshot of etcd: leases, all versions of keys, and users.
final class BaseLoader {
  private static final int BATCH_BYTES = 512 << 10;
  private static final int VERSION_BYTES = 48;
  private static final int MAX_ATTEMPTS = 60;
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final ShadowParts parts;
  private final ReplicatorEpoch epoch;
  private final UserCopy users;

  BaseLoader(ShadowParts parts, UserCopy users) {
    this.parts = parts;
    this.users = users;
    epoch = parts.epoch();
  }

  /// Does nothing if the phase is not `LOADING`.
  ///
  /// @param cluster etcd's cluster ID, read before this call
  void load(long cluster) throws InterruptedException {
    var begun = epoch.update(ShadowEdit::beginBase);
    if (begun.getReport().getPhase() != Phase.LOADING) {
      return;
    }
    long owner = begun.getOwner();
    var stamp = users.stamp();
    long revision;
    try (var snapshot = EtcdSnapshot.download(parts, this::received)) {
      var _ = parts.keyspace().apply(new ShadowCommand.Clear(owner));
      var leases = new ArrayList<StoredLease>();
      snapshot.eachLeaseWithTime((lease, _) -> leases.add(lease));
      for (var command : LeaseCopy.commands(owner, leases, List.of())) {
        send(command);
      }
      revision = loadVersions(owner, snapshot);
      users.store(owner, snapshot.auth(), stamp);
    } catch (CorruptionError damaged) {
      throw new ShadowObstacle("the snapshot of etcd is damaged: " + damaged.getMessage());
    }
    epoch.edit(report -> {
      ReplicatorEpoch.closeDifferences(report);
      report.setEtcdCluster(cluster).setBases(report.getBases() + 1);
      report.setFollowingSinceMillis(System.currentTimeMillis());
      report.clearReceivedBytes().clearSnapshotBytes();
    });
    epoch.event("loaded a snapshot of etcd at revision " + revision);
    var _ = epoch.update(ShadowEdit::follow);
  }

  private void received(long bytes, long totalBytes) {
    epoch.edit(report -> report.setReceivedBytes(bytes).setSnapshotBytes(totalBytes));
  }

  /// Returns the revision of the snapshot.
  private long loadVersions(long owner, EtcdSnapshotFile snapshot) throws InterruptedException {
    long compactRevision = Math.max(0, snapshot.compactRevision());
    long revision = Math.max(1, compactRevision);
    var batch = new ArrayList<ImportedVersion>();
    long bytes = 0;
    var versions = snapshot.versions();
    while (versions.next()) {
      var pair = versions.pair();
      long size = (long) VERSION_BYTES + pair.key().length() + pair.value().length();
      if (!batch.isEmpty() && bytes + size > BATCH_BYTES) {
        send(new ShadowCommand.Load(owner, List.copyOf(batch), 0, 0));
        batch.clear();
        bytes = 0;
      }
      revision = Math.max(revision, versions.revision());
      // A restoration by etcd that raises the revision leaves a row without a key.
      if (!pair.key().isEmpty()) {
        batch.add(new ImportedVersion(pair, versions.sub(), versions.tombstone()));
        bytes += size;
      }
    }
    send(new ShadowCommand.Load(owner, batch, 0, 0));
    var _ =
        parts.keyspace().apply(new ShadowCommand.Load(owner, List.of(), revision, compactRevision));
    return revision;
  }

  /// Repeats a command that has no effect the second time. So an election or a full keyspace costs
  /// no further snapshot.
  private void send(ShadowCommand command) throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        var _ = parts.keyspace().apply(command);
        epoch.problem("the load", "");
        return;
      } catch (ClientException failure) {
        if (attempt == MAX_ATTEMPTS
            || (failure instanceof ClientException.Rejected rejected
                && ServerErrors.is(rejected, ErrorCode.SHADOW_CHANGED))) {
          epoch.problem("the load", "");
          throw failure;
        }
        epoch.problem("the load", ProcessHost.explain(failure));
        Thread.sleep(PAUSE);
      }
    }
  }
}
