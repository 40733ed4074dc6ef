package io.concordkv.embedded.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.budget.ResizableEngine;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Builds a new store from a damaged one: the readable pairs of the engine, then the commits of the
/// log. The file STORE is written last and makes the result a store.
public final class SalvageJob implements OfflineStore.LogVisitor {
  private final OfflineStore source;
  private final Env env;
  private final boolean pastDamage;
  private final Findings findings;
  private final Consumer<Result> done;
  private final String directory;

  /// The engine of the new store, or null before the start.
  private @Nullable Engine engine;

  /// The last rescued key, or null.
  private @Nullable Bytes last;

  /// The number of rescued key-value pairs.
  private long pairs;

  /// The number of replayed commits.
  private long commits;

  /// The number of commits that are left out, because earlier ones are lost.
  private long skipped;

  /// The last commit in the new store; -1 if damage hides it.
  private long mark;

  /// Whether damage has ended the replay of the log.
  private boolean stopped;

  /// Whether the last part of the log read so far was damaged.
  private boolean damagedAtEnd;

  /// The content of the new store.
  ///
  /// @param pairs the number of pairs from the files of the engine
  /// @param commits the number of commits from the log
  /// @param skipped the number of commits in the log that were left out
  /// @param mark the last commit in the new store
  public record Result(long pairs, long commits, long skipped, long mark) {}

  /// @param pastDamage whether to apply commits that follow lost ones
  public SalvageJob(
      OfflineStore source, Env env, boolean pastDamage, Findings findings, Consumer<Result> done) {
    this.source = source;
    this.env = env;
    this.pastDamage = pastDamage;
    this.findings = findings;
    this.done = done;
    directory = source.hasLog() ? StoreLayout.ENGINE : ".";
  }

  /// Blocks the loop, which has no other work.
  public void begin(Map<String, String> settings) {
    env.files().createDirectories(directory);
    var made = Engines.installed().open(env, source.engine().name(), directory, settings);
    engine = made;
    EngineMemory.limitByDefault(env, made, settings);
    var replacement = made.replacement();
    mark = source.rescueEngine(findings, (key, value) -> add(replacement, key, value));
    replacement.seal();
    made.replaceWith(replacement, Math.max(0, mark), this::replay);
  }

  private void add(Replacement replacement, Bytes key, Bytes value) {
    if (last != null && last.compareTo(key) >= 0) {
      findings.damaged("the key '" + key + "' follows '" + last + "' out of order: it is left out");
      return;
    }
    last = key;
    replacement.add(key, value);
    pairs++;
  }

  private void replay() {
    source.readLog(findings, this);
    source.reportMissing(stopped ? -1 : mark, findings);
    if (skipped > 0) {
      findings.note(
          skipped
              + " commits of the log are left out, since earlier ones are lost; reading past the"
              + " damage includes them");
    }
    if (damagedAtEnd) {
      findings.note(
          "the log is damaged after commit "
              + Math.max(0, mark)
              + ", where later ones may be lost");
    }
    if (source.engine().durable()) {
      engine().sync();
      end();
    } else {
      engine().checkpoint(directory, this::end);
    }
  }

  @Override
  public void commit(WriteBatch batch) {
    long number = batch.mark();
    damagedAtEnd = false;
    if (number <= mark) {
      return;
    }
    if (mark >= 0 && number > mark + 1 && !stopped) {
      findings.damaged(
          "the commits from %d to %d are lost: the log continues with %d"
              .formatted(mark + 1, number - 1, number));
      stopped = !pastDamage;
    }
    if (stopped) {
      skipped++;
      return;
    }
    if (ResizableEngine.needsSync(engine())) {
      engine().sync();
    }
    engine().write(batch);
    mark = number;
    commits++;
  }

  @Override
  public void damaged(CorruptionError damage) {
    findings.damaged(damage);
    damagedAtEnd = true;
  }

  private void end() {
    if (source.hasLog()) {
      var store = StoreIdentity.openOrCreate(env, "", source.engine().name());
      var root = new FileSystemDirectory(env.files(), "");
      CommitHistory.recordCommit(root, store.id(), engine().mark());
    }
    engine().close();
    done.accept(new Result(pairs, commits, skipped, Math.max(0, mark)));
  }

  private Engine engine() {
    return Objects.requireNonNull(engine);
  }
}
