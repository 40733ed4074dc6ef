package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.bplustree.page.PageFormat;

/// Creates a file from pairs in ascending order. Until it is published, the next open deletes it.
final class TreeLoader {
  private static final long GENERATION = 1;

  private final FileSystem files;
  private final String directory;
  private final long number;
  private final BPlusTreeOptions options;
  private final TreeFile file;
  private final PageWriter writer;
  private final TreeBuilder builder;
  private final FreedPages dead = new FreedPages();

  /// The current name of the file.
  private String path;

  /// The root, once the tree is sealed.
  private TreeBuilder.Root root = TreeBuilder.Root.NONE;

  /// The place of the map of used units, once the tree is sealed.
  private long space;

  TreeLoader(FileSystem files, String directory, long number, BPlusTreeOptions options) {
    this.files = files;
    this.directory = directory;
    this.number = number;
    this.options = options;
    file = TreeFile.create(files, directory, number, options);
    path = TreeFile.unfinished(directory, number);
    writer = new PageWriter(file, GENERATION, false);
    builder = new TreeBuilder(writer, options, dead, 0, 0);
  }

  /// Creates a published file without pairs.
  static TreeFile empty(FileSystem files, String directory, long number, BPlusTreeOptions options) {
    var loader = new TreeLoader(files, directory, number, options);
    try {
      loader.seal();
      return loader.publish(0);
    } catch (FileException failed) {
      loader.file.close();
      throw failed;
    }
  }

  void add(Bytes key, Bytes value) {
    builder.add(key, value);
  }

  /// The number of bytes written so far.
  long written() {
    return writer.written();
  }

  /// Makes all added pairs durable.
  void seal() {
    root = builder.finish();
    space = writer.writeSpace(dead);
    writer.flush();
    file.sync();
  }

  /// Gives the sealed file its final name, durably, and opens it.
  TreeFile publish(long mark) {
    file.commit(
        new TreeHeader(
            GENERATION,
            mark,
            builder.count(),
            builder.pairBytes(),
            root.place(),
            root.generation(),
            space,
            GENERATION,
            file.unitBytes));
    file.close();
    var published = PageFormat.path(directory, number);
    files.rename(path, published);
    path = published;
    files.syncDirectory(directory);
    return TreeFile.open(files, directory, number, options);
  }

  /// Closes the file, which stays unfinished.
  void close() {
    file.close();
  }

  void abandon() {
    close();
    files.delete(path);
  }
}
