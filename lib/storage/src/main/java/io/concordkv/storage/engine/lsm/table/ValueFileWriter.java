package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.run.ValueReference;

/// Writes a value file. Used by one thread at a time.
public final class ValueFileWriter {
  private final FileSystem files;
  private final String path;
  private final long id;
  private final FileAppender file;
  private final BlockCodec codec;
  private final ByteWriter lengths = new ByteWriter(1024);

  /// The number of written values.
  private long count;

  /// @param compression for values, if it saves an eighth
  public ValueFileWriter(FileSystem files, String directory, long id, Compression compression) {
    this.files = files;
    this.path = ValueFileFormat.path(directory, id);
    this.id = id;
    this.codec = new BlockCodec(compression);
    this.file = new FileAppender(files.open(path, FileSystem.Mode.CREATE));
  }

  public long id() {
    return id;
  }

  public ValueReference add(Bytes value) {
    var stored = file.append(codec, value, true, id);
    var reference = ValueReference.withoutHead(id, stored.offset(), stored.length());
    lengths.varint(reference.length());
    count++;
    return reference;
  }

  /// The size of the values so far.
  public long bytes() {
    return file.position();
  }

  /// Completes the file and makes it durable, but not its name in the directory. Returns the size.
  public long finish() {
    var block = new ByteWriter(lengths.size() + 9).varint(count).raw(lengths.finish()).finish();
    var footer = new ValueFileFormat.Footer(file.append(codec, block, false, id));
    file.finish(footer.encoded(id, file.position()));
    return file.position();
  }

  /// Closes and deletes the file.
  public void abandon() {
    file.close();
    files.delete(path);
  }
}
