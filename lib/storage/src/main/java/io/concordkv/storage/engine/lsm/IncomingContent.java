package io.concordkv.storage.engine.lsm;

import io.concordkv.base.Check;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.transfer.TableIngestion;
import java.util.List;
import java.util.function.Supplier;

/// Makes tables from outside effective in an engine: in place of its content, or on top of it. On
/// the loop.
final class IncomingContent {
  private final LsmEngine engine;

  /// Whether a replacement is being installed.
  private boolean replacing;

  /// Whether an ingestion is in progress.
  private boolean ingesting;

  IncomingContent(LsmEngine engine) {
    this.engine = engine;
  }

  boolean isIdle() {
    return !replacing && !ingesting;
  }

  boolean isReplacing() {
    return replacing;
  }

  /// Switches to other content after all pending flushes and compactions have ended or are aborted:
  /// later jobs may reuse their file ids.
  void replace(Supplier<ManifestEdit> edit, List<Levels.Placed> placed, long mark, Runnable done) {
    Check.that(isIdle(), "one content comes in at a time");
    replacing = true;
    engine.commits.afterPending(() -> {
      engine.abortFlush();
      engine.compactions.abort();
      engine.compactions.whenIdle(
          () -> engine.commits.submit(edit, () -> replaced(placed, mark, done)));
    });
  }

  private void replaced(List<Levels.Placed> placed, long mark, Runnable done) {
    engine.live.use(Levels.of(placed));
    engine.memtables.restart(mark);
    replacing = false;
    engine.compactions.beginInterval();
    engine.env.reached("lsm/replaced");
    engine.whenDurable.tell(engine.memtables.sequence());
    done.run();
    engine.schedule();
  }

  void take(TableIngestion copied, long mark, Runnable done) {
    Check.that(isIdle(), "one content comes in at a time");
    ingesting = true;
    engine.whenDurable(() -> ingest(copied, mark, done));
  }

  private void ingest(TableIngestion copied, long mark, Runnable done) {
    engine.commits.submit(
        () -> {
          if (!copied.place(engine.live.levels(), engine.compactions.running())) {
            engine.live.background(copied::copyAgain, _ -> ingest(copied, mark, done));
            return null;
          }
          engine.store.ids().diverge(engine.env);
          return engine.store.edit(false, mark, List.of(), copied.placed());
        },
        () -> {
          engine.live.use(engine.live.levels().with(List.of(), copied.placed()));
          engine.memtables.ingested(mark);
          ingesting = false;
          done.run();
          engine.schedule();
        });
  }
}
