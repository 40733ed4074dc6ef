package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Raises the revision of the target above that of the source, and compacts to it.
///
/// Otherwise, a client that resumes a watch at a revision of the source would wait for that
/// revision, and miss all changes before it.
///
/// An empty target jumps in one step before the copy, as after a restore: it becomes a shadow,
/// loads a base without keys at the new revision, and opens again. A target with other data cannot
/// load a base. It gets one write for each missing revision, at the end of the migration.
final class RevisionRaise {
  /// Limit of the writes for a target with other data. They take a few minutes.
  private static final long MAX_WRITES = 10_000_000;

  private static final int CONCURRENT_WRITES = 500;
  private static final ByteString KEY = ByteString.copyFromUtf8("concordkv/revision");
  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();

  /// Marks the shadow of a jump. Its report has the new revision in `etcd_revision`.
  private static final String REPLICATOR = "concord migrate from-etcd";

  private final PatientClient target;
  private final MigrationLog log;
  private final long owner = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);

  RevisionRaise(PatientClient target, MigrationLog log) {
    this.target = target;
    this.log = log;
  }

  /// Completes the jump of an interrupted run, during which the target serves no other call.
  void resume() throws InterruptedException {
    var status = status();
    if (status != null && status.getReport().getFollower().equals(REPLICATOR)) {
      jump(status, status.getReport().getEtcdRevision());
    }
  }

  /// Lets an empty target jump. Fails if [#complete] would fail for `sourceRevision`.
  void prepare(long sourceRevision) throws InterruptedException {
    var status = status();
    if (status != null && status.getVersion() == 0 && status.getKeys() == 0) {
      try {
        jump(status, ShardJournal.bumped(Math.max(sourceRevision, status.getRevision()), 0));
      } catch (ClientException.Rejected e) {
        // Leases of other clients count as data, too.
        if (!ServerErrors.is(e, ErrorCode.SHADOW_NEEDS_EMPTY)) {
          throw e;
        }
      }
    }
    long _ = missing(sourceRevision);
  }

  /// Returns null if the target is an etcd, which has no shadows.
  private @Nullable ShadowStatus status() throws InterruptedException {
    try {
      return target.call(client -> client.internal().shadow().status());
    } catch (ClientException.Rejected e) {
      if (ServerErrors.isDenied(e)) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "the migration raises the revision of the target, which needs the role root there: give --to-user such a user");
      } else if (!e.isUnsupported()) {
        throw e;
      }
      return null;
    }
  }

  private void jump(ShadowStatus before, long revision) throws InterruptedException {
    var report = ShadowReport.newBuilder().setFollower(REPLICATOR).setEtcdRevision(revision);
    var loading = update(before, ShadowMode.LOADING, Bytes.wrap(report.build().toByteArray()));
    var _ = apply(new ShadowCommand.Clear(owner));
    var _ = apply(new ShadowCommand.Load(owner, List.of(), revision, revision));
    var _ = update(loading, ShadowMode.OPEN, Bytes.EMPTY);
  }

  private ShadowStatus update(ShadowStatus before, ShadowMode mode, Bytes report)
      throws InterruptedException {
    return apply(new ShadowCommand.Update(owner, before.getVersion(), 0, mode, false, 0, report));
  }

  private ShadowStatus apply(ShadowCommand command) throws InterruptedException {
    var out = new ByteWriter();
    command.write(out);
    var encoded = ByteString.copyFrom(out.finish().toByteBuffer());
    return target.call(client -> client.internal().shadow().apply(encoded));
  }

  /// Ensures that the target refuses each watch that resumes after `sourceRevision` or earlier.
  void complete(long sourceRevision) throws InterruptedException {
    if (isCompacted(sourceRevision + 1)) {
      return;
    }
    long missing = missing(sourceRevision);
    if (missing > 0) {
      log.line("raising the revision of the target by " + missing + ", one write each");
    }
    while (missing > 0) {
      var writes = new ArrayList<CompletableFuture<PutResponse>>();
      for (long i = 0; i < Math.min(missing, CONCURRENT_WRITES); i++) {
        writes.add(target.client().kv().putAsync(PUT));
      }
      writes.forEach(RevisionRaise::await);
      missing = missing(sourceRevision);
    }
    var delete = DeleteRangeRequest.newBuilder().setKey(KEY).build();
    var _ = target.call(client -> client.kv().delete(delete));
    var compaction = CompactionRequest.newBuilder().setRevision(sourceRevision + 2).build();
    var _ = target.call(client -> client.kv().compact(compaction));
  }

  private boolean isCompacted(long revision) throws InterruptedException {
    if (target.header(KEY).getRevision() < revision) {
      return false;
    }
    var request = RangeRequest.newBuilder().setKey(KEY).setRevision(revision).build();
    try {
      var _ = target.call(client -> client.kv().range(request));
      return false;
    } catch (ClientException.Rejected e) {
      if (!ServerErrors.is(e, ErrorCode.COMPACTED)) {
        throw e;
      }
      return true;
    }
  }

  /// A failed write is not repeated: the next round counts the missing ones.
  private static void await(CompletableFuture<PutResponse> write) {
    try {
      var _ = write.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ClientException.Rejected rejected && !rejected.isTemporary()) {
        throw rejected;
      } else if (!(e.getCause() instanceof ClientException)) {
        throw e;
      }
    }
  }

  /// The number of writes until the target can compact past the next revision of the source.
  private long missing(long sourceRevision) throws InterruptedException {
    long missing = sourceRevision + 2 - target.header(KEY).getRevision();
    if (missing > MAX_WRITES) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the target is %d revisions behind etcd, and only an empty keyspace can catch up at once: migrate into one with --to-keyspace"
              .formatted(missing));
    }
    return missing;
  }
}
