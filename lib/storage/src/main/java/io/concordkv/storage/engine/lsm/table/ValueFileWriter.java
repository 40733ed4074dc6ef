package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.ByteWriter;
import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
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
    var stored = codec.pack(value, true, id, file.position());
    var reference = new ValueReference(id, file.position(), stored.remaining());
    lengths.varint(reference.length());
    count++;
    file.append(stored);
    return reference;
  }

  /// The size of the values so far.
  public long bytes() {
    return file.position();
  }

  /// Completes the file and makes it durable, but not its name in the directory. Returns the size.
  public long finish() {
    long lengthsAt = file.position();
    var block = new ByteWriter(lengths.size() + 9).varint(count).raw(lengths.finish()).finish();
    var stored = codec.pack(block, false, id, lengthsAt);
    var footer = new ValueFileFormat.Footer(new BlockHandle(lengthsAt, stored.remaining()));
    file.append(stored);
    file.append(footer.encoded(id, file.position()).toByteBuffer());
    file.finish();
    return file.position();
  }

  /// Closes and deletes the file.
  public void abandon() {
    file.close();
    files.delete(path);
  }
}
