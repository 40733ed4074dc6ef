package io.concordkv.base.real;

import io.concordkv.base.env.StoredFile;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;

/// The open files of one file system. Thread-safe.
final class RealOpenFiles {
  private final Set<StoredFile> writable = new HashSet<>();

  /// Weak, because the garbage collector closes these files, unlike the writable ones.
  private final Set<StoredFile> readOnly = Collections.newSetFromMap(new WeakHashMap<>());

  synchronized void add(StoredFile file, boolean writes) {
    (writes ? writable : readOnly).add(file);
  }

  synchronized void remove(StoredFile file) {
    writable.remove(file);
    readOnly.remove(file);
  }

  synchronized List<StoredFile> all() {
    return Stream.concat(writable.stream(), readOnly.stream()).toList();
  }
}
