package io.concordkv.storage.engine.jsonfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers;
import io.concordkv.storage.engine.Attempt;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineSizes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteAhead;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.bplustree.memory.MemoryTreeProvider;
import io.concordkv.storage.engine.budget.VersionedEngine;
import io.concordkv.storage.engine.memory.MemoryEngine;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An engine with its pairs in memory and in one JSON file. After a write a worker saves the
/// complete file; writes during a save are part of the next one. After a crash the file has the
/// content of the last save, always between two batches.
///
/// A batch that would make the file larger than allowed is refused as one unit with
/// [ErrorCode#NO_SPACE]. A batch that does not enlarge the file is always accepted.
public final class JsonEngine implements Engine, VersionedEngine {
  private static final int ORDER = 64;

  private final Env env;
  private final JsonFile file;
  private final long maxBytes;

  /// The current content.
  private MemoryEngine pairs;

  /// The size of all pairs in the file.
  private long pairBytes;

  /// The size of the file after the last save.
  private long fileBytes;

  /// The mark of the last write.
  private long mark;

  /// The mark in the file.
  private long durableMark;

  /// The sequence number of the last write.
  private long sequence;

  /// The sequence number of the last write in the file.
  private long durable;

  /// The owner's log, which must be durable before a save starts.
  private WriteAhead log = WriteAhead.NONE;

  /// Whether a worker is saving. At most one is.
  private boolean saving;

  /// Whether a replacement is being installed. No write is allowed meanwhile.
  private boolean replacing;

  private boolean closed;

  private JsonEngine(Env env, JsonFile file, long maxBytes) {
    this.env = env;
    this.file = file;
    this.maxBytes = maxBytes;
    this.pairs = MemoryEngine.empty(env, MemoryTreeProvider.trees(ORDER));
  }

  /// Opens or creates the engine in `directory`. Blocks. A damaged file is a
  /// [io.concordkv.base.CorruptionError] with the place of the damage.
  ///
  /// @param maxBytes the maximum size of the file
  public static JsonEngine open(Env env, String directory, long maxBytes) {
    env.files().createDirectories(directory);
    var engine = new JsonEngine(env, new JsonFile(env.files(), directory), maxBytes);
    if (engine.file.exists()) {
      // The process that saved the file may have ended before its name was durable.
      env.files().syncDirectory(directory);
      var content = engine.file.read();
      var reader = new JsonReader(engine.file.path(), content);
      reader
          .read()
          .forEach((key, value) -> {
            engine.pairBytes += JsonWriter.size(key, value);
            engine.pairs.put(key, value);
          });
      engine.mark = reader.mark();
      engine.durableMark = reader.mark();
      engine.fileBytes = content.length();
    }
    return engine;
  }

  @Override
  public void write(WriteBatch batch) {
    Check.that(!closed, "the engine is closed: it takes no writes");
    Check.that(!replacing, "no writes while a replacement is installed");
    long after = pairBytes + growth(batch);
    if (after > pairBytes) {
      refuseIfTooLarge(after);
    }
    pairs.write(batch);
    pairBytes = after;
    mark = batch.mark() == 0 ? mark : batch.mark();
    sequence++;
    flush();
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return pairs.get(key);
  }

  @Override
  public Cursor scan(KeyRange range, Order order) {
    return pairs.scan(range, order);
  }

  @Override
  public View view() {
    return pairs.view();
  }

  @Override
  public void sync() {
    Check.that(!closed, "the engine is closed: it cannot sync");
    Check.that(!replacing, "no sync while a replacement is installed");
    if (durable < sequence) {
      saved(file.save(pairs, sequence, mark), sequence, mark);
    }
  }

  @Override
  public void follow(WriteAhead ahead) {
    log = ahead;
  }

  @Override
  public void flush() {
    if (saving || replacing || durable == sequence) {
      return;
    }
    saving = true;
    var view = pairs.view();
    long number = sequence;
    long at = mark;
    log.await(() -> save(view, number, at));
  }

  private void save(View view, long number, long at) {
    env.workers()
        .run(
            Workers.Lane.BACKGROUND,
            new Attempt<>(() -> file.save(view, number, at)),
            env.loop(),
            length -> {
              saving = false;
              view.close();
              if (!closed) {
                length.ifPresent(bytes -> saved(bytes, number, at));
                flush();
              }
            });
  }

  @Override
  public void reclaim() {
    pairs.reclaim();
  }

  @Override
  public void checkpoint(String directory, Runnable done, Consumer<FileException> refused) {
    var view = pairs.view();
    long at = mark;
    env.workers()
        .run(
            Workers.Lane.BACKGROUND,
            () -> JsonFile.copy(env.files(), directory, view, at),
            env.loop(),
            failure -> {
              view.close();
              failure.ifPresentOrElse(refused, done);
            });
  }

  @Override
  public Replacement replacement() {
    return new JsonReplacement(this);
  }

  @Override
  public void replaceWith(Replacement replacement, long mark, Runnable done) {
    Check.that(!replacing, "another replacement is being installed");
    var other = (JsonReplacement) replacement;
    var content = other.take();
    long number = ++sequence;
    replacing = true;
    env.workers()
        .run(
            Workers.Lane.BACKGROUND,
            () -> file.save(content, number, mark),
            env.loop(),
            length -> {
              if (closed) {
                return;
              }
              replacing = false;
              // Open views keep the old pairs, which no longer change.
              pairs = content;
              pairBytes = other.bytes();
              this.mark = mark;
              saved(length, number, mark);
              done.run();
            });
  }

  @Override
  public long durableMark() {
    return durableMark;
  }

  @Override
  public long mark() {
    return mark;
  }

  @Override
  public boolean stalled() {
    return false;
  }

  @Override
  public long count() {
    return pairs.count();
  }

  @Override
  public long retainedBytes() {
    return pairs.retainedBytes();
  }

  @Override
  public long supersededBytes() {
    return pairs.supersededBytes();
  }

  @Override
  public EngineSizes sizes() {
    return new EngineSizes(pairs.sizes().memory(), fileBytes, fileBytes);
  }

  @Override
  public void close() {
    closed = true;
    file.close();
  }

  MemoryEngine newContent() {
    return MemoryEngine.empty(env, MemoryTreeProvider.trees(ORDER));
  }

  /// Refuses pairs of this size in the file if they exceed the limit.
  void refuseIfTooLarge(long bytes) {
    if (bytes + JsonWriter.FRAME_BYTES > maxBytes) {
      throw new ConcordException(
          ErrorCode.NO_SPACE,
          "the file "
              + file.path()
              + " would have "
              + (bytes + JsonWriter.FRAME_BYTES)
              + " bytes, more than the "
              + maxBytes
              + " that it may have: delete something, raise max-bytes, or use another engine");
    }
  }

  private void saved(long length, long number, long at) {
    if (number > durable) {
      durable = number;
      durableMark = at;
      fileBytes = length == 0 ? fileBytes : length;
    }
  }

  /// The number of bytes by which the batch enlarges the file.
  private long growth(WriteBatch batch) {
    long growth = 0;
    var last = new TreeMap<Bytes, Long>();
    for (var change : batch.singles(pairs)) {
      switch (change) {
        case WriteBatch.Change.Put(var key, var value) ->
            last.put(key, JsonWriter.size(key, value));
        case WriteBatch.Change.Delete(var key) -> last.put(key, 0L);
      }
    }
    for (var each : last.entrySet()) {
      var before = pairs.get(each.getKey());
      growth += each.getValue() - (before == null ? 0 : JsonWriter.size(each.getKey(), before));
    }
    return growth;
  }
}
