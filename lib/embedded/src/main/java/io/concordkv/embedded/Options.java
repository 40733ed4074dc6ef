package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.real.RealEnv;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.store.OptionRange;
import io.concordkv.embedded.store.SharedMemory;
import io.concordkv.embedded.store.StoreConfig;
import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The immutable options for opening a store. Start with [#DEFAULT]; each `with` method returns a
/// modified copy. For a value out of range, it throws a [ConcordException] with
/// [ErrorCode#BAD_SETTING] and the valid range. The engine and its settings are checked when the
/// store opens.
public final class Options {
  private static final long GIB = 1L << 30;
  private static final String NEW_STORE_ENGINE = "lsm";
  private static final Setting MEMORY_LIMIT =
      Setting.bytes("memory-limit", 1 << 20, 1024 * GIB, GIB, "the memory of all stores");

  /// The engine of the store, or `lsm` for a new one, and [Durability#GROUPED].
  public static final Options DEFAULT = new Options(new Values());

  /// Never changed after the constructor.
  private final Values values;

  /// The values of the options, with their defaults.
  private static final class Values {
    /// The required engine, or null if a store with any engine opens.
    @Nullable String engine;

    SortedMap<String, String> settings = Collections.emptySortedMap();
    Durability durability = Durability.GROUPED;
    long memoryLimit = SharedMemory.NO_LIMIT;
    long logBytes = 128 << 20;
    long segmentBytes = 16 << 20;
    int batchBytes = 8 << 20;
    int recentKeys = 100_000;
    int attempts = 50;
    LockOptions locks = LockOptions.DEFAULT;
    BackupOptions backup = BackupOptions.DEFAULT;

    Values copy() {
      var copy = new Values();
      copy.engine = engine;
      copy.settings = settings;
      copy.durability = durability;
      copy.memoryLimit = memoryLimit;
      copy.logBytes = logBytes;
      copy.segmentBytes = segmentBytes;
      copy.batchBytes = batchBytes;
      copy.recentKeys = recentKeys;
      copy.attempts = attempts;
      copy.locks = locks;
      copy.backup = backup;
      return copy;
    }

    List<?> asList() {
      return Arrays.asList(
          engine,
          settings,
          durability,
          memoryLimit,
          logBytes,
          segmentBytes,
          batchBytes,
          recentKeys,
          attempts,
          locks,
          backup);
    }
  }

  private Options(Values values) {
    this.values = values;
  }

  /// These options with the engine of the store in `directory`, unless they require one.
  Options forStoreIn(Path directory) {
    return values.engine != null || !RealEnv.filesIn(directory).exists(StoreIdentity.NAME)
        ? this
        : withEngine(Backups.engineOf(directory));
  }

  /// An unmodifiable copy of the settings of an engine.
  static SortedMap<String, String> checkedCopy(Map<String, String> settings) {
    var copy = new TreeMap<String, String>();
    requireNonNull(settings, "settings")
        .forEach((name, value) ->
            copy.put(
                requireNonNull(name, "the name of a setting"),
                requireNonNull(value, "the value of " + name)));
    return Collections.unmodifiableSortedMap(copy);
  }

  /// These options for the store's loop.
  StoreConfig storeConfig() {
    return new StoreConfig(
        engine(),
        settings(),
        syncPolicy(durability()),
        logBytes(),
        segmentBytes(),
        batchBytes(),
        recentKeys(),
        locks().lockConfig(),
        backup().segmentAge(),
        backup().archiveLagBytes(),
        values.memoryLimit);
  }

  private static long parseMemoryLimit(String text) {
    try {
      return Settings.parse("", List.of(MEMORY_LIMIT), Map.of(MEMORY_LIMIT.name(), text))
          .of(MEMORY_LIMIT);
    } catch (ConcordException _) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "%s is %s, not '%s'".formatted(MEMORY_LIMIT.name(), MEMORY_LIMIT.range(), text));
    }
  }

  private static StoreConfig.SyncPolicy syncPolicy(Durability durability) {
    return switch (durability) {
      case Durability.EveryWrite _ -> new StoreConfig.SyncPolicy(true, null, false);
      case Durability.Grouped _ -> new StoreConfig.SyncPolicy(false, null, false);
      case Durability.Interval(var every) -> new StoreConfig.SyncPolicy(false, every, false);
      case Durability.Written(var every) -> new StoreConfig.SyncPolicy(false, every, true);
    };
  }

  /// Requires the engine `name`: a store with another one is refused.
  public Options withEngine(String name) {
    return with(it -> it.engine = requireNonNull(name, "engine"));
  }

  /// Adds a setting of the engine, or replaces it. The name `memory-limit` sets [the memory
  /// limit][#withMemoryLimit] instead.
  public Options withSetting(String name, String value) {
    requireNonNull(name, "name");
    requireNonNull(value, "the value of " + name);
    if (name.equals(MEMORY_LIMIT.name())) {
      return with(it -> it.memoryLimit = parseMemoryLimit(value));
    }
    var all = new TreeMap<>(settings());
    all.put(name, value);
    return with(it -> it.settings = Collections.unmodifiableSortedMap(all));
  }

  /// Returns a copy that acknowledges writes according to `mode`. An interval must be 1 ms to 1
  /// hour.
  public Options withDurability(Durability mode) {
    var every = syncPolicy(requireNonNull(mode, "durability")).interval();
    if (every != null
        && (every.compareTo(Duration.ofMillis(1)) < 0
            || every.compareTo(Duration.ofHours(1)) > 0)) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING, "a durability interval is 1 ms to 1 h, not " + every);
    }
    return with(it -> it.durability = mode);
  }

  /// Returns a copy that limits the write buffers and caches of all stores of the process: 1 MiB to
  /// 1 TiB. The smallest limit among the open stores holds. Without one, the stores take up to
  /// about a third of the heap. Sizes that the engine's settings state are not counted.
  public Options withMemoryLimit(long bytes) {
    return withSetting(MEMORY_LIMIT.name(), Long.toString(bytes));
  }

  /// Returns a copy with other sizes for the write-ahead log.
  ///
  /// @param maxBytes the unflushed log size that triggers a flush: 64 KiB to 1 TiB, 128 MiB by
  ///   default
  /// @param bytesOfSegment the size of a log file: 16 KiB to 1 GiB, 16 MiB by default
  public Options withLog(long maxBytes, long bytesOfSegment) {
    OptionRange.check("log-bytes", maxBytes, 64 << 10, 1024 * GIB);
    OptionRange.check("segment-bytes", bytesOfSegment, 16 << 10, GIB);
    return with(it -> {
      it.logBytes = maxBytes;
      it.segmentBytes = bytesOfSegment;
    });
  }

  /// Returns a copy with another maximum batch size: 1 KiB to 256 MiB, 8 MiB by default.
  public Options withBatchBytes(int bytes) {
    OptionRange.check("batch-bytes", bytes, 1 << 10, 256 << 20);
    return with(it -> it.batchBytes = bytes);
  }

  /// Returns a copy that remembers this many written keys for conflict detection: 1 to 100,000,000,
  /// and 100,000 by default.
  public Options withRecentKeys(int keys) {
    OptionRange.check("recent-keys", keys, 1, 100_000_000);
    return with(it -> it.recentKeys = keys);
  }

  /// Returns a copy with another limit on the attempts of [ConcordDb#transact]: 1 to 1,000,000, and
  /// 50 by default.
  public Options withAttempts(int count) {
    OptionRange.check("attempts", count, 1, 1_000_000);
    return with(it -> it.attempts = count);
  }

  /// Returns a copy with another lock timeout, deadlock policy and lock limits.
  public Options withLocks(LockOptions how) {
    return with(it -> it.locks = requireNonNull(how, "locks"));
  }

  /// Returns a copy with other settings for log archiving and backup throttling.
  public Options withBackup(BackupOptions how) {
    return with(it -> it.backup = requireNonNull(how, "backup"));
  }

  private Options with(Consumer<Values> change) {
    var changed = values.copy();
    change.accept(changed);
    return new Options(changed);
  }

  /// The name of the required [engine][io.concordkv.storage.engine.Engines]. If none is required,
  /// it is the engine of a new store.
  public String engine() {
    return values.engine == null ? NEW_STORE_ENGINE : values.engine;
  }

  /// The engine's settings, by name.
  public SortedMap<String, String> settings() {
    return values.settings;
  }

  /// The condition for acknowledging a write.
  public Durability durability() {
    return values.durability;
  }

  /// The unflushed log size at which the engine is flushed and the log is trimmed. It limits the
  /// size of the log and the time of the next opening.
  public long logBytes() {
    return values.logBytes;
  }

  /// The size of a log file.
  public long segmentBytes() {
    return values.segmentBytes;
  }

  /// The size of the largest batch, with 11 bytes for each change.
  public int batchBytes() {
    return values.batchBytes;
  }

  /// The number of recently written keys that are remembered while transactions are open. A
  /// transaction that is older than all of them conflicts. An optimistic transaction also tracks at
  /// most this many reads.
  public int recentKeys() {
    return values.recentKeys;
  }

  /// The maximum number of times that [ConcordDb#transact] runs its work.
  public int attempts() {
    return values.attempts;
  }

  /// The lock timeout, deadlock policy and lock limits of transactions.
  public LockOptions locks() {
    return values.locks;
  }

  /// The settings for log archiving and backup throttling.
  public BackupOptions backup() {
    return values.backup;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Options that && values.asList().equals(that.values.asList());
  }

  @Override
  public int hashCode() {
    return values.asList().hashCode();
  }

  @Override
  public String toString() {
    return "Options" + values.asList();
  }
}
