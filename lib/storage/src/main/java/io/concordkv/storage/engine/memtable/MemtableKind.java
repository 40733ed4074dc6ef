package io.concordkv.storage.engine.memtable;

import io.concordkv.storage.engine.Setting;
import java.util.Arrays;
import java.util.Locale;

/// The data structure of a memtable.
public enum MemtableKind {
  /// A tree with packed leaves and the pairs in a few large arrays, which makes little work for the
  /// garbage collector.
  PACKED,

  /// A skip list of objects.
  SKIPLIST;

  public static final MemtableKind USUAL = PACKED;

  /// The engine setting that selects the kind.
  public static Setting setting() {
    var words = Arrays.stream(values()).map(kind -> kind.name().toLowerCase(Locale.ROOT)).toList();
    return Setting.choice("memtable", words, "the data structure of the write buffer");
  }

  /// The kind for a value of [#setting()].
  public static MemtableKind of(int word) {
    return values()[word];
  }
}
