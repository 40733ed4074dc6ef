package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// An ordered map of bytes. Owned by one event loop; other threads read a [View].
///
/// A replicated node runs its engine without a log of its own: the Raft log holds every batch until
/// the engine has made it durable. [#durableMark()] returns that position. The log can be trimmed
/// up to it and is replayed from there.
public interface Engine extends View {
  /// Applies all changes of the batch or none. They are visible at once to [#get], [#scan] and new
  /// views.
  ///
  /// Never waits for the disk. The caller waits for [#writeDelayNanos()] before the next batch and
  /// throttles clients while the engine is [#stalled()]; a stalled engine still accepts writes.
  void write(WriteBatch batch);

  /// Creates a key or replaces its value, as a [#write] of one change.
  default void put(Bytes key, Bytes value) {
    write(new WriteBatch().put(key, value));
  }

  /// Deletes a key if it exists, as a [#write] of one change.
  default void delete(Bytes key) {
    write(new WriteBatch().delete(key));
  }

  /// A batch of one change: deletes all keys in `range`. Does nothing if there are none.
  default void deleteRange(KeyRange range) {
    write(new WriteBatch().deleteRange(range));
  }

  /// Replaces a value by the result of `change` and returns it. `change` receives null if the key
  /// does not exist; a null result deletes the key.
  default @Nullable Bytes update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
    var before = get(key);
    var after = change.apply(before);
    if (after != null) {
      put(key, after);
    } else if (before != null) {
      delete(key);
    }
    return after;
  }

  /// A consistent view of the current content.
  View view();

  /// Makes all earlier writes durable before it returns. Blocks: use it only while a node opens or
  /// closes, and in tests. In service the engine becomes durable step by step in the background.
  void sync();

  /// Makes a write durable in the background only after `log` has it. For a host that also writes
  /// each change to its own log: after a crash that log is never behind the engine. An engine that
  /// ignores this call may be ahead of the log.
  default void follow(WriteAhead log) {}

  /// Starts to make all earlier writes durable in the background; [#durableMark()] rises when that
  /// is done.
  ///
  /// A background task that finds the disk full frees the space that it took and throws the error
  /// of the disk. It can then be run again and continues or starts anew ([Attempt]). The `Workers`
  /// given to the engine decide whether to run it again or to stop the owner of the engine.
  void flush();

  /// Starts to free the space of overwritten and deleted pairs. Does nothing in an engine that
  /// frees it continuously.
  default void reclaim() {}

  /// Copies all earlier writes to the new directory `directory`, durably and in the background,
  /// then runs `done` on the loop. The copy may include later batches, each as one unit. The
  /// engine's [EngineProvider] opens the copy like any other engine. If a file error such as a full
  /// disk stops the copy, `refused` receives the error. The engine continues, and the partial copy
  /// is removed as far as the disk allows.
  void checkpoint(String directory, Runnable done, Consumer<FileException> refused);

  /// [Copies][#checkpoint(String, Runnable, Consumer)] all earlier writes to the new directory
  /// `directory`, and throws the error if the copy fails.
  default void checkpoint(String directory, Runnable done) {
    checkpoint(
        directory,
        done,
        refused -> {
          throw refused;
        });
  }

  /// A new, empty content. A worker fills it, and [#replaceWith] installs it.
  Replacement replacement();

  /// Replaces the complete content by a sealed replacement, durably and atomically, and sets both
  /// marks to `mark`. Then runs `done` on the loop. No other write is allowed until then. Earlier
  /// views keep their content.
  void replaceWith(Replacement replacement, long mark, Runnable done);

  /// The highest [WriteBatch#mark(long)] that is durable; 0 if there is none.
  long durableMark();

  /// The mark of the newest batch, durable or not.
  long mark();

  /// Whether too many writes wait for the disk.
  boolean stalled();

  /// Whether the engine stays [#stalled()] until its content is replaced, because [#damage()]
  /// blocks the work that would free space. Do not wait for the end of such a stall.
  default boolean standsStill() {
    return stalled() && damage() != null;
  }

  /// The delay before the next batch in nanoseconds, so that background work keeps up; 0 for none.
  /// It rises gradually with the amount of pending work, so a writer that obeys it meets
  /// [#stalled()] only if the disk makes no progress. Ask before each write. An event loop must use
  /// a timer, not sleep.
  default long writeDelayNanos() {
    return 0;
  }

  /// The number of pairs: exact in memory, an estimate where an exact count would need a scan.
  long count();

  /// The engine's current use of memory and disk.
  EngineSizes sizes();

  /// The counters since the engine was opened. The default reports only [#count()] and [#sizes()].
  default EngineMetrics metrics() {
    return EngineMetrics.of(this);
  }

  /// The numbers of the files with the current content, oldest first; empty for an engine in
  /// memory.
  default List<Long> files() {
    return List.of();
  }

  /// Starts a check of one file; null if the file no longer exists.
  default @Nullable Scrub scrub(long file) {
    return null;
  }

  /// Damage that a background task or a reader found, until the content is replaced; null if there
  /// is none. An engine with several files excludes the damaged one and continues its background
  /// work on the others; other engines stop all background work.
  default @Nullable CorruptionError damage() {
    return null;
  }

  @Override
  void close();
}
