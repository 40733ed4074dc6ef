package io.concordkv.storage.engine.lsm.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.run.ValueReference;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A block returns its entries, wherever their keys start to differ.
@Tag("scaled")
final class BlockProperty {
  private static final EntryValue DELETED = new EntryValue(null, false);

  @Test
  void a_search_finds_what_a_tree_map_does() {
    Gen.check(Repetitions.seeds(300, 1500), this::search);
  }

  private void search(Gen gen) {
    var alike = alike(gen);
    var entries = new TreeMap<Bytes, EntryValue>();
    for (int count = gen.between(1, 120); count > 0; count--) {
      entries.put(key(gen, alike), stored(gen));
    }
    // Beside one other key, most signatures are equal.
    if (gen.flag()) {
      entries.put(gen.bytes(3), DELETED);
    }
    var block = Objects.requireNonNull(Block.ofEntries(written(entries)));
    assertThat(block.count()).isEqualTo(entries.size());
    var keys = new ArrayList<>(entries.keySet());
    for (int i = 0; i < block.count(); i++) {
      assertThat(block.key(i)).isEqualTo(keys.get(i));
      check(block, entries, keys.get(i));
    }
    for (int i = 0; i < 60; i++) {
      check(block, entries, key(gen, alike));
      check(block, entries, key(gen, alike(gen)));
    }
  }

  private static void check(Block block, NavigableMap<Bytes, EntryValue> entries, Bytes key) {
    var expected = entries.get(key);
    int above = entries.headMap(key).size();
    assertThat(block.find(key)).isEqualTo(expected);
    assertThat(block.ceiling(key)).isEqualTo(above);
    var cursor = new BlockCursor(block);
    cursor.toCeiling(key);
    check(cursor, entries, entries.ceilingKey(key));
    cursor.toLower(key);
    check(cursor, entries, entries.lowerKey(key));
    if (cursor.valid()) {
      cursor.next();
      check(cursor, entries, entries.ceilingKey(key));
    }
  }

  private static void check(
      BlockCursor cursor, Map<Bytes, EntryValue> entries, @Nullable Bytes expected) {
    assertThat(cursor.valid()).isEqualTo(expected != null);
    if (expected != null) {
      assertThat(cursor.key()).isEqualTo(expected);
      assertThat(cursor.stored()).isEqualTo(entries.get(expected));
      assertThat(cursor.deletes()).isEqualTo(DELETED.equals(entries.get(expected)));
    }
  }

  private static byte[] written(Map<Bytes, EntryValue> entries) {
    var writer = new BlockWriter(Block.RESTART_INTERVAL, 64);
    entries.forEach((key, stored) -> {
      var reference = stored.reference();
      if (reference == null) {
        writer.add(key, stored.bytes());
      } else {
        writer.refer(key, reference);
      }
    });
    return writer.finish().toArray();
  }

  private static EntryValue stored(Gen gen) {
    return switch (gen.below(8)) {
      case 0 -> DELETED;
      case 1 ->
          new EntryValue(
              ValueReference.withoutHead(gen.below(9), gen.below(999), 99).encoded(), true);
      case 2 -> new EntryValue(Bytes.wrap(new byte[gen.between(100, 300)]), false);
      default -> new EntryValue(gen.bytes(20), false);
    };
  }

  /// The common prefix of most keys.
  private static Bytes alike(Gen gen) {
    return gen.flag() ? Bytes.EMPTY : letters(gen, gen.between(1, 40));
  }

  /// A key of few letters, so that many keys share prefixes, contain others or end with zeros.
  private static Bytes key(Gen gen, Bytes alike) {
    return switch (gen.below(4)) {
      case 0 -> alike.plus(letters(gen, gen.between(0, 3)));
      case 1 -> alike.plus(Bytes.of("the middle")).plus(letters(gen, gen.between(0, 12)));
      case 2 -> alike.slice(0, gen.below(alike.length() + 1));
      default -> alike.plus(letters(gen, gen.between(0, 12)));
    };
  }

  private static Bytes letters(Gen gen, int length) {
    var letters = new byte[length];
    for (int i = 0; i < length; i++) {
      letters[i] = gen.oneOf((byte) 0, (byte) 0, (byte) 1, (byte) 'a', (byte) 0x80, (byte) 0xFF);
    }
    return Bytes.wrap(letters);
  }

  @Test
  void an_index_leads_where_a_tree_map_does() {
    Gen.check(
        500,
        gen -> {
          var alike = alike(gen);
          var handles = new TreeMap<Bytes, BlockHandle>();
          for (int count = gen.between(0, 120); count > 0; count--) {
            handles.put(key(gen, alike), new BlockHandle(gen.below(1 << 20), gen.below(1 << 20)));
          }
          var writer = new BlockWriter(1, 64);
          handles.forEach((key, handle) -> writer.add(key, handle.written()));
          var data = writer.finish().toArray();
          var index = Objects.requireNonNull(Block.ofIndex(data, 0, 1 << 21));
          for (int i = 0; i < 60; i++) {
            var key = key(gen, alike);
            var expected = handles.ceilingEntry(key);
            int found = index.ceiling(key);
            assertThat(found < index.count()).isEqualTo(expected != null);
            if (expected != null) {
              assertThat(index.handle(found)).isEqualTo(expected.getValue());
              assertThat(index.key(found)).isEqualTo(expected.getKey());
            }
          }
        });
  }

  @Test
  void keys_out_of_order_are_read_without_harm() {
    Gen.check(
        500,
        gen -> {
          var writer = new BlockWriter(Block.RESTART_INTERVAL, 64);
          var alike = alike(gen);
          List<Bytes> keys = gen.list(60, each -> key(each, alike));
          keys.forEach(key -> writer.add(key, Bytes.EMPTY));
          var block = Block.ofEntries(writer.finish().toArray());
          assertThat(block == null).isEqualTo(keys.isEmpty());
          if (block != null) {
            for (int i = 0; i < keys.size(); i++) {
              assertThat(block.key(i)).isEqualTo(keys.get(i));
              assertThat(block.ceiling(keys.get(i))).isBetween(0, block.count());
            }
          }
        });
  }
}
