package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.FileSystem;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// The copy numbers of files. Copy 0 is the file that this engine wrote itself.
///
/// Deterministic replicas use the same ids. An engine that receives files may have others with the
/// same ids, damaged or from aborted work. So a received file becomes another copy with its own
/// name, and the manifest says which copy is valid.
///
/// @param numbers the copy number by file id; 0 for missing ones
public record FileCopies(SortedMap<Long, Integer> numbers) {
  public static final FileCopies NONE = new FileCopies(new TreeMap<>());

  private record Numbered(long file, int copy) {}

  public FileCopies {
    numbers = Collections.unmodifiableSortedMap(new TreeMap<>(numbers));
  }

  /// The copy number of a single file.
  public static FileCopies of(long file, int copy) {
    var one = new TreeMap<Long, Integer>();
    one.put(file, copy);
    return new FileCopies(one);
  }

  /// The same with another copy number for one file.
  FileCopies with(long file, int copy) {
    var all = new TreeMap<>(numbers);
    all.put(file, copy);
    all.values().removeIf(each -> each == 0);
    return new FileCopies(all);
  }

  public boolean isEmpty() {
    return numbers.isEmpty();
  }

  int of(long file) {
    return numbers.getOrDefault(file, 0);
  }

  /// The copy numbers of `files` only.
  public FileCopies of(Collection<Long> files) {
    if (numbers.isEmpty()) {
      return this;
    }
    var some = new TreeMap<>(numbers);
    some.keySet().retainAll(files);
    return new FileCopies(some);
  }

  /// The latest copy of each file in `directory`, for use without a manifest.
  static FileCopies found(FileSystem files, String directory) {
    var latest = new TreeMap<Long, Integer>();
    for (var name : files.list(directory)) {
      long file = Math.max(TableFormat.id(name), ValueFileFormat.id(name));
      if (file >= 0) {
        latest.merge(file, TableFormat.copy(name), Math::max);
      }
    }
    latest.values().removeIf(copy -> copy == 0);
    return new FileCopies(latest);
  }

  public Bytes encoded() {
    return new ByteWriter()
        .list(
            List.copyOf(numbers.entrySet()),
            (out, each) -> out.u64(each.getKey()).varint(each.getValue()))
        .finish();
  }

  public static FileCopies decode(Bytes encoded) {
    var in = new ByteReader(encoded);
    var all = new TreeMap<Long, Integer>();
    in.list(each -> new Numbered(each.u64(), (int) each.varint()))
        .forEach(each -> all.put(each.file, each.copy));
    in.end();
    return new FileCopies(all);
  }
}
