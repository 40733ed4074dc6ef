package io.concordkv.testkit;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileException.Kind;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The durable names and contents of a [SimDisk]. Reads here are no operations of the node and draw
/// no random numbers.
final class SimMedium implements FileSystem {
  private final SimDisk disk;
  private final SortedSet<String> directories;
  private final NavigableMap<String, SimInode> names;

  /// The checks list the directory of the log for each frame.
  private final TreeMap<String, List<String>> listings = new TreeMap<>();

  SimMedium(SimDisk disk, SortedSet<String> directories, NavigableMap<String, SimInode> names) {
    this.disk = disk;
    this.directories = directories;
    this.names = names;
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    var inode = names.get(path);
    if (mode != Mode.READ) {
      throw readOnly();
    }
    if (inode == null) {
      throw new FileException(Kind.NOT_FOUND, "open", path, null);
    }
    return new Content(path, inode);
  }

  @Override
  public boolean exists(String path) {
    return directories.contains(path) || names.containsKey(path);
  }

  @Override
  public long size(String path) {
    try (var file = open(path, Mode.READ)) {
      return file.size();
    }
  }

  @Override
  public List<String> list(String directory) {
    return listings.computeIfAbsent(directory, this::children);
  }

  void namesChanged() {
    listings.clear();
  }

  private List<String> children(String directory) {
    var found = new TreeSet<String>();
    SimDisk.addChildren(directory, names.navigableKeySet(), found);
    SimDisk.addChildren(directory, directories, found);
    return List.copyOf(found);
  }

  @Override
  public String describe(String path) {
    return disk.describe(path);
  }

  @Override
  public long usableSpace() {
    return 0;
  }

  @Override
  public void createDirectories(String path) {
    throw readOnly();
  }

  @Override
  public void rename(String from, String to) {
    throw readOnly();
  }

  @Override
  public void link(String from, String to) {
    throw readOnly();
  }

  @Override
  public void delete(String path) {
    throw readOnly();
  }

  @Override
  public void syncDirectory(String directory) {
    throw readOnly();
  }

  @Override
  public AutoCloseable lock(String path) {
    throw readOnly();
  }

  private static UnsupportedOperationException readOnly() {
    return new UnsupportedOperationException("the medium is read-only");
  }

  private record Content(String path, SimInode inode) implements StoredFile {
    @Override
    public long size() {
      return inode.durableSize();
    }

    @Override
    public int read(long position, ByteBuffer target) {
      return inode.readDurable(position, target);
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
      throw readOnly();
    }

    @Override
    public void preallocate(long bytes) {
      throw readOnly();
    }

    @Override
    public void truncate(long size) {
      throw readOnly();
    }

    @Override
    public void sync() {
      throw readOnly();
    }

    @Override
    public void close() {
      // There is nothing to release.
    }
  }
}
