package io.concordkv.embedded.backup;

import io.concordkv.base.env.Env;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.store.Store;
import java.util.Optional;

/// An open store as the source of a backup.
public record OpenStoreSource(Env env, LoopCalls calls, Store store, SharedView.Latest latest)
    implements BackupJob.Source {
  @Override
  public long publishedCommit() {
    var content = latest.acquire();
    content.release();
    return content.sequence;
  }

  /// After the flush, the log has every commit in the checkpoint, so no commit number in it is used
  /// again.
  @Override
  public void checkpoint() {
    Boolean _ =
        calls.call(
            env.loop(),
            answer ->
                store.checkpoint(
                    () -> store.flush(() -> answer.complete(true)), answer::completeExceptionally));
  }

  @Override
  public Optional<String> archiveLog() {
    return calls.call(
        env.loop(), answer -> store.flush(() -> store.retention().archiveAll(answer::complete)));
  }
}
