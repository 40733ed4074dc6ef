package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import java.util.function.BooleanSupplier;

/// Frees the pages of a tree after its last reader, and deletes a replaced file after its last
/// tree. On the loop, except for [#releaseFromAnyThread].
///
/// @param closed whether the engine is closed; then no file is deleted. Any thread may ask
/// @param freed runs on the loop after [#releaseFromAnyThread] has freed a tree
record TreeReclaimer(Env env, BooleanSupplier closed, Runnable freed) {
  void release(CheckpointTree held) {
    if (held.release()) {
      retire(held);
    }
  }

  void releaseFromAnyThread(CheckpointTree held) {
    if (held.release()) {
      env.loop()
          .post(() -> {
            retire(held);
            freed.run();
          });
    }
  }

  private void retire(CheckpointTree gone) {
    var file = gone.file;
    if (file.space.end(gone.head.generation())) {
      file.close();
      if (!closed.getAsBoolean()) {
        env.workers().run(Workers.Lane.BACKGROUND, () -> delete(file), env.loop(), _ -> {});
      }
    }
  }

  private boolean delete(TreeFile file) {
    if (!closed.getAsBoolean()) {
      file.delete();
    }
    return true;
  }
}
