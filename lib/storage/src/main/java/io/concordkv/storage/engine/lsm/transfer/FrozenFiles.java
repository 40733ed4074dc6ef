package io.concordkv.storage.engine.lsm.transfer;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.table.Table;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/// The durable files of a deterministic engine at a flush point. A receiver ([FileReplacement])
/// gets the same files and continues with the same ids.
///
/// Each file is checked completely before its first piece is sent, so damage does not spread.
/// Created on the loop; read by one worker at a time.
public final class FrozenFiles implements AutoCloseable {
  private final TableStore store;
  private final Levels levels;
  private final Consumer<Levels> release;
  private final ManifestEdit content;
  private final ArrayDeque<ContentFile> left;

  /// The position of the next piece in the current file.
  private long offset;

  /// @param release releases levels; called by any thread
  public FrozenFiles(TableStore store, Levels levels, long mark, Consumer<Levels> release) {
    this.store = store;
    this.levels = levels.retain();
    this.release = release;
    this.content = ContentFile.content(levels, store.ids().firstNew(), mark);
    this.left = new ArrayDeque<>(ContentFile.of(content));
  }

  /// The mark of the last batch in the files.
  public long mark() {
    return content.mark();
  }

  /// The description of the content, which the receiver needs first.
  public Bytes description() {
    return content.encoded();
  }

  /// The next piece of at most `bytes` bytes; null at the end. Damage is a [CorruptionError], and
  /// the table is quarantined.
  public @Nullable FilePiece next(int bytes) {
    var file = left.peekFirst();
    if (file == null) {
      return null;
    }
    var path = file.path(store.directory(), levels.copies());
    if (offset == 0) {
      check(file);
    }
    int length = (int) Math.min(bytes, file.bytes() - offset);
    var buffer = ByteBuffer.allocate(length);
    try (var open = store.files().open(path, FileSystem.Mode.READ)) {
      if (open.read(offset, buffer) < length) {
        throw new CorruptionError(path, offset, "the file has become shorter");
      }
    }
    var piece = new FilePiece(file.id(), offset, Bytes.wrap(buffer.array()));
    offset += length;
    if (offset == file.bytes()) {
      left.removeFirst();
      offset = 0;
    }
    return piece;
  }

  private void check(ContentFile file) {
    for (var table : levels.all()) {
      if (table.info().id() == file.id()) {
        var parts = table.parts();
        while (parts.next() > 0) {
          // The read quarantines a damaged table.
        }
        return;
      }
      var values = table.valueFile(file.id());
      if (values != null) {
        checkValues(table, values.walk()::next);
        return;
      }
    }
  }

  private static void checkValues(Table table, IntSupplier parts) {
    try {
      while (parts.getAsInt() > 0) {
        // Each call checks one part.
      }
    } catch (CorruptionError damaged) {
      throw table.met(damaged);
    }
  }

  @Override
  public void close() {
    release.accept(levels);
  }
}
