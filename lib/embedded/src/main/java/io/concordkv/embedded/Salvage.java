package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.store.OfflineStore;
import io.concordkv.embedded.store.SalvageJob;
import io.concordkv.storage.engine.Findings;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The result of building a new store from the readable data of a damaged one.
///
/// Every value in it was once written for its key. The copy of an undamaged store is exact. In the
/// ranges of [Findings#losses()], a value may be outdated or belong to a deleted key, since an
/// older version appears where the newest one cannot be read.
///
/// @param engine the name of the engine
/// @param pairs the number of pairs from the files of the engine
/// @param commits the number of commits applied from the log
/// @param skipped the number of commits in the log that were left out, since they follow damage
/// @param mark the last commit in the new store
public record Salvage(
    String engine, long pairs, long commits, long skipped, long mark, Findings findings) {
  /// The options of a salvage.
  ///
  /// @param engine the name of the engine, if the file STORE is missing or damaged
  /// @param settings of the engine, for the new store
  /// @param pastDamage whether to apply commits that follow lost ones: their values are right, but
  ///   data that they were based on may be missing
  public record Order(
      @Nullable String engine, SortedMap<String, String> settings, boolean pastDamage) {
    /// Copies the settings, whose names and values must not be null.
    public Order {
      settings = new TreeMap<>(Options.checkedCopy(settings));
    }
  }

  /// Reads `from`, which must not be open and stays unchanged, and creates a store in `to`, which
  /// must be empty or missing. From an engine alone it creates an engine alone.
  ///
  /// Throws a [FileException] if a directory cannot be used, and a
  /// [io.concordkv.base.ConcordException] if the content of `from` is unknown, if the engine
  /// rejects it, or if it is encrypted and `to` has no keys ([Encryption#allowPlaintext]).
  public static Salvage run(Path from, Path to, Order order, LongConsumer progress) {
    requireNonNull(to, "to");
    requireNonNull(order, "order");
    requireNonNull(progress, "progress");
    StoreLayout.checkOutsideStores(to);
    var source = DirectoryLock.filesOf(from);
    Encryption.checkCopy(from, to);
    var target = RealEnv.filesUnder(to);
    if (!target.list("").isEmpty()) {
      throw new FileException(FileException.Kind.EXISTS, "repair to", to.toString(), null);
    }
    var calls = new LoopCalls();
    try (var _ = DirectoryLock.forReading(from);
        var _ = DirectoryLock.forNewStore(target);
        var env =
            RealEnv.open(
                to, "concord-repair", escaped -> calls.stop(StoppedException.failed(escaped)))) {
      return calls.call(
          env.loop(),
          answer -> {
            try {
              begin(source, env, order, new Findings(progress), answer::complete);
            } catch (RuntimeException | Error failed) {
              answer.completeExceptionally(failed);
            }
          });
    }
  }

  /// Runs on the loop of `env`, whose files become the new store.
  static void begin(
      FileSystem source, Env env, Order order, Findings findings, Consumer<Salvage> done) {
    var found = OfflineStore.find(source, order.engine(), findings);
    new SalvageJob(
            found,
            env,
            order.pastDamage(),
            findings,
            it ->
                done.accept(
                    new Salvage(
                        found.engine().name(),
                        it.pairs(),
                        it.commits(),
                        it.skipped(),
                        it.mark(),
                        findings)))
        .begin(Map.copyOf(order.settings()));
  }
}
