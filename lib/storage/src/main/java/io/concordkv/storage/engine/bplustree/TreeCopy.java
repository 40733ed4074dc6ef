package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Workers;
import io.concordkv.storage.engine.checkpoint.UnfinishedCopy;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Copies a tree to another directory in steps, without free space.
final class TreeCopy {
  private static final int STEP_BYTES = 1 << 20;

  final CheckpointTree tree;
  private final FileSystem files;
  private final String target;
  private final BPlusTreeOptions options;
  private final TreeRun run;

  /// The writer of the copy, or null before the first step.
  private @Nullable TreeLoader loader;

  /// Takes over one reference to `tree`; the caller of [#run] releases it.
  TreeCopy(CheckpointTree tree, FileSystem files, String target, BPlusTreeOptions options) {
    this.tree = tree;
    this.files = files;
    this.target = target;
    this.options = options;
    run = new TreeRun(tree);
  }

  /// The result of a step. The copy is removed after a file error.
  record Step(
      boolean finished, @Nullable CorruptionError damage, @Nullable FileException refused) {}

  /// Runs all steps on workers and passes the last result to `then` on the loop. The result is not
  /// finished if the engine was closed.
  void run(Env env, BooleanSupplier closed, Consumer<Step> then) {
    env.workers()
        .run(
            Workers.Lane.BACKGROUND,
            this::step,
            env.loop(),
            step -> {
              boolean ended = step.finished || step.damage != null || step.refused != null;
              if (closed.getAsBoolean()) {
                then.accept(new Step(false, null, null));
              } else if (ended) {
                then.accept(step);
              } else {
                run(env, closed, then);
              }
            });
  }

  /// Copies about 1 MiB. Finished when the copy is complete and durable.
  private Step step() {
    try {
      return new Step(!tree.file.isStopped() && copy(), null, null);
    } catch (CorruptionError damage) {
      abandon();
      return new Step(false, damage, null);
    } catch (FileException failed) {
      if (loader != null) {
        loader.close();
      }
      UnfinishedCopy.remove(files, target, failed);
      return new Step(false, null, failed);
    }
  }

  private void abandon() {
    if (loader != null) {
      loader.abandon();
    }
  }

  private boolean copy() {
    if (loader == null) {
      files.createDirectories(target);
      loader = new TreeLoader(files, target, 1, options);
      run.toCeiling(Bytes.EMPTY);
    }
    long end = loader.written() + STEP_BYTES;
    while (run.valid() && loader.written() < end) {
      loader.add(run.key(), run.value());
      run.next();
    }
    if (run.valid()) {
      return false;
    }
    loader.seal();
    loader.publish(tree.head.mark()).close();
    return true;
  }
}
