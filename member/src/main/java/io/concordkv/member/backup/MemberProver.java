package io.concordkv.member.backup;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.base.real.RealDirectories;
import io.concordkv.base.wiring.Completion;
import io.concordkv.base.wrapper.ForwardingEnv;
import io.concordkv.member.print.GoText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.LoggerFactory;

/// Runs the proofs of a member's schedules, one at a time. The temporary node lies in the data
/// directory, and has half of the memory that is free for keys.
public final class MemberProver implements RestoreProof.Prover, AutoCloseable {
  /// The items are staged, in the log, in tables, and in the result of a merge.
  private static final int DISK_PER_BYTE = 4;

  private static final long SPARE_DISK_BYTES = 1L << 30;

  /// The temporary node keeps a few tables open, which count for no use of the member.
  private static final int PROCESS_FILES = 300;

  private final Path directory;
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("backup-proof").factory());

  /// Deletes the remains of an interrupted proof.
  public MemberProver(Path dataDirectory) {
    directory = dataDirectory.resolve("trial-restore");
    try {
      deleteRemains();
    } catch (IOException failed) {
      LoggerFactory.getLogger(MemberProver.class)
          .warn(
              "cannot delete the files of an interrupted proof in {}: {}",
              directory,
              failed.toString());
    }
  }

  private void deleteRemains() throws IOException {
    if (Files.exists(directory)) {
      RealDirectories.deleteTree(directory);
    }
  }

  @Override
  public void prove(RepositoryWorker target, String backup, Completion<RestoreProof> reply) {
    if (!thread.isShutdown()) {
      thread.execute(() -> target.env().loop().post(attempt(target, backup, reply)));
    }
  }

  /// Returns the task that replies.
  private Runnable attempt(RepositoryWorker target, String backup, Completion<RestoreProof> reply) {
    var budget = target.env().memory();
    long bytes = budget.freeBytes(MemoryUse.STATE) / 2;
    budget.charge(MemoryUse.STATE, bytes);
    try {
      deleteRemains();
      // Thousands of indexes would hold up the uploads on the thread of the target.
      var repository = target.repository().through(store -> new ReadAheadStore(store, 0, () -> {}));
      var point = RestorePoint.at(repository, backup, RestorePoint.LATEST);
      long needed =
          DISK_PER_BYTE * point.plan(RestoreDestination.Scope.EMPTY_CLUSTER, false).sizeBytes()
              + SPARE_DISK_BYTES;
      if (target.env().files().usableSpace() < needed) {
        throw new ConcordException(
            ErrorCode.BACKUP_FAILED,
            "it needs %s of free disk on the leader. Free disk space, or run `concord backup verify --replay` elsewhere"
                .formatted(GoText.humanBytes(needed)));
      }
      // The files of an encrypted data directory have its keys.
      var proof =
          new TrialRestore(
                  directory,
                  env ->
                      new RepositoryWorker(
                          new LimitedEnv(
                              env, MemoryBudget.ofHeap(bytes), FileBudget.of(PROCESS_FILES)),
                          target.workers(),
                          repository),
                  false,
                  _ -> {})
              .run(point);
      return () -> reply.done(proof);
    } catch (BackupException failed) {
      var code =
          failed.kind() == BackupException.Kind.DAMAGED
              ? ErrorCode.BACKUP_DAMAGED
              : ErrorCode.BACKUP_FAILED;
      return () -> reply.failed(new ConcordException(code, failed.reason()));
    } catch (ConcordException failed) {
      var explained =
          failed.code() == ErrorCode.BACKUP_DAMAGED || failed.code() == ErrorCode.BACKUP_FAILED
              ? failed
              : new ConcordException(
                  failed.code(),
                  "%s. The temporary node has only %s of the heap; `concord backup verify --replay` has its own"
                      .formatted(failed.getMessage(), GoText.humanBytes(bytes)));
      return () -> reply.failed(explained);
    } catch (IOException | RuntimeException failed) {
      return () -> reply.failed(new ConcordException(ErrorCode.BACKUP_FAILED, failed.toString()));
    } finally {
      budget.release(MemoryUse.STATE, bytes);
    }
  }

  /// Ends a running proof, and waits for the deletion of its files.
  @Override
  public void close() {
    thread.shutdownNow();
    thread.close();
  }

  private record LimitedEnv(Env env, MemoryBudget memory, FileBudget fileBudget)
      implements ForwardingEnv {}
}
