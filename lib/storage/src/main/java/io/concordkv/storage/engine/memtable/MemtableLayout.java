package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Check;
import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import java.util.List;

/// The structure of a memtable.
///
/// @param pageKeys the maximum number of keys in a leaf of a packed memtable; an inner page has at
///   most twice as many children
public record MemtableLayout(MemtableKind kind, int pageKeys) {
  private static final int MIN_PAGE_KEYS = 4;

  public static final MemtableLayout DEFAULT =
      new MemtableLayout(MemtableKind.USUAL, PackedLeaf.MAX_KEYS);

  private static final Setting KIND = MemtableKind.setting();
  private static final Setting PAGE_KEYS =
      Setting.number(
          "memtable-page-keys",
          MIN_PAGE_KEYS,
          PackedLeaf.MAX_KEYS,
          PackedLeaf.MAX_KEYS,
          "keys in a page of a packed memtable; fewer make reads cheaper and writes more costly");

  /// The settings of an engine that [#of] reads.
  public static final List<Setting> SETTINGS = List.of(KIND, PAGE_KEYS);

  public MemtableLayout {
    Check.that(
        pageKeys >= MIN_PAGE_KEYS && pageKeys <= PackedLeaf.MAX_KEYS, "a page has 4 to 64 keys");
  }

  public static MemtableLayout of(Settings settings) {
    return new MemtableLayout(MemtableKind.of(settings.intOf(KIND)), settings.intOf(PAGE_KEYS));
  }

  VersionedMap create() {
    return switch (kind) {
      case PACKED -> new PackedMap(pageKeys);
      case SKIPLIST -> new VersionedSkipList();
    };
  }
}
