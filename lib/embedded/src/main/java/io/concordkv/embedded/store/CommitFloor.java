package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.CommitHistory;
import java.util.ArrayDeque;

/// Records the last durable commit outside the log and the engine, for the [StoreInventory].
///
/// The marker of the log covers only commits in the newest segment. So the store records a commit
/// after a new segment has begun, after an ingestion, and at its close. On a full disk, the
/// previous record stays.
///
/// Owned by the store's loop.
final class CommitFloor {
  private final Env env;
  private final long store;

  /// The requests in the order of their commits. A worker writes the first.
  private final ArrayDeque<Request> requests = new ArrayDeque<>();

  /// The last commit that was passed to a worker, or the one at the opening.
  private long recorded;

  private record Request(long commit, Runnable then) {}

  CommitFloor(Env env, long store, long lastCommit) {
    this.env = env;
    this.store = store;
    recorded = lastCommit;
  }

  /// Records `commit`, which must be durable, and then runs `then`.
  void raise(long commit, Runnable then) {
    requests.add(new Request(commit, then));
    if (requests.size() == 1) {
      writeFirst();
    }
  }

  private void writeFirst() {
    long commit = requests.element().commit;
    if (commit <= recorded) {
      written();
    } else {
      recorded = commit;
      env.workers().run(Lane.BACKGROUND, () -> write(commit), env.loop(), _ -> written());
    }
  }

  private boolean write(long commit) {
    try {
      CommitHistory.recordCommit(new FileSystemDirectory(env.files(), ""), store, commit);
      return true;
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
      return false;
    }
  }

  private void written() {
    var done = requests.remove();
    if (!requests.isEmpty()) {
      writeFirst();
    }
    done.then.run();
  }
}
