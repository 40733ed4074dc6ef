package io.concordkv.storage.engine.memory;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineSizes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteAhead;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.budget.VersionedEngine;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// An engine in memory. It writes nothing to a disk, so both marks are always equal.
public final class MemoryEngine implements Engine, VersionedEngine {
  private final Env env;
  private final Function<Epochs, MemoryContent> empty;

  /// The epochs of `content`. A replacement brings its own.
  private Epochs epochs = new Epochs();

  /// The current key-value pairs.
  private MemoryContent content;

  /// The owner's log, which must be durable before a checkpoint is written.
  private WriteAhead log = WriteAhead.NONE;

  /// The mark of the last write.
  private long mark;

  private boolean closed;

  private MemoryEngine(Env env, Function<Epochs, MemoryContent> empty) {
    this.env = env;
    this.empty = empty;
    this.content = empty.apply(epochs);
  }

  /// Creates an empty engine with the data structure that `empty` makes.
  public static MemoryEngine empty(Env env, Function<Epochs, MemoryContent> empty) {
    return new MemoryEngine(env, empty);
  }

  /// Creates an engine with the data structure that `empty` makes and loads the checkpoint in
  /// `directory`, if there is one. Blocks.
  public static MemoryEngine open(
      Env env, String directory, Function<Epochs, MemoryContent> empty) {
    var engine = new MemoryEngine(env, empty);
    if (PairFile.exists(env.files(), directory)) {
      // The process that wrote the file may have ended before its name was durable.
      env.files().syncDirectory(directory);
      engine.mark = PairFile.read(env.files(), directory, engine.content::append);
    }
    return engine;
  }

  @Override
  public void write(WriteBatch batch) {
    var changes = singles(batch);
    begin();
    for (int i = 0; i < changes.size(); i++) {
      switch (changes.get(i)) {
        case WriteBatch.Change.Put(var key, var value) -> content.put(key, value);
        case WriteBatch.Change.Delete(var key) -> content.delete(key);
      }
    }
    mark = batch.mark() == 0 ? mark : batch.mark();
    content.tidy();
  }

  /// Reads all ranges of the batch from one view, so that an unordered content sorts only once.
  private List<WriteBatch.Change.Single> singles(WriteBatch batch) {
    if (!batch.deletesRanges()) {
      return batch.singles(this);
    }
    try (var view = newView()) {
      return batch.singles(view);
    }
  }

  @Override
  public void put(Bytes key, Bytes value) {
    begin();
    content.put(key, value);
    content.tidy();
  }

  @Override
  public void delete(Bytes key) {
    begin();
    content.delete(key);
    content.tidy();
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return content.get(key);
  }

  @Override
  public Cursor scan(KeyRange range, Order order) {
    var view = newView();
    return view.scan(range, order, view);
  }

  @Override
  public View view() {
    return newView();
  }

  /// Does nothing: the engine has no files.
  @Override
  public void sync() {}

  @Override
  public void flush() {}

  /// The log is used for checkpoints, which are the only files of the engine.
  @Override
  public void follow(WriteAhead ahead) {
    log = ahead;
  }

  @Override
  public void reclaim() {
    begin();
    content.reclaim();
  }

  @Override
  public void checkpoint(String directory, Runnable done, Consumer<FileException> refused) {
    var view = newView();
    long at = mark;
    log.await(() -> write(directory, view, at, done, refused));
  }

  private void write(
      String directory, MemoryView view, long at, Runnable done, Consumer<FileException> refused) {
    env.workers()
        .run(
            Workers.Lane.BACKGROUND,
            () -> Optional.ofNullable(PairFile.write(env.files(), directory, view, at)),
            env.loop(),
            failure -> {
              view.close();
              failure.ifPresentOrElse(refused, done);
            });
  }

  @Override
  public Replacement replacement() {
    return new MemoryReplacement(empty);
  }

  @Override
  public void replaceWith(Replacement replacement, long mark, Runnable done) {
    var other = (MemoryReplacement) replacement;
    // Open views keep the old content, which no longer changes.
    content = other.take();
    epochs = other.epochs;
    this.mark = mark;
    done.run();
  }

  @Override
  public long durableMark() {
    return mark;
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
    return content.count();
  }

  @Override
  public long retainedBytes() {
    return epochs.retainedBytes();
  }

  @Override
  public long supersededBytes() {
    return epochs.supersededBytes();
  }

  @Override
  public EngineSizes sizes() {
    return new EngineSizes(content.bytes(), 0, 0);
  }

  /// Checks the invariants of the content. Reads all data; for tests and diagnosis.
  public void validate() {
    content.validate();
  }

  /// There are no files to close.
  @Override
  public void close() {
    closed = true;
  }

  private void begin() {
    Check.that(!closed, "the engine is closed: it takes no writes");
    epochs.sweep();
  }

  private MemoryView newView() {
    var epoch = epochs.take();
    return new MemoryView(content.freeze(epoch), epoch);
  }
}
