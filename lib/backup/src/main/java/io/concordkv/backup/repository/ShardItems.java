package io.concordkv.backup.repository;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.ArrayList;
import java.util.List;

/// Successive items of one shard.
public record ShardItems(long shard, List<JournalItem> items) {
  /// The items with a position above `after`, up to `upTo`.
  public ShardItems between(long after, long upTo) {
    return new ShardItems(
        shard,
        items.stream().filter(item -> item.position() > after && item.position() <= upTo).toList());
  }

  void write(ByteWriter out) {
    out.varint(shard).list(items, (w, item) -> item.write(w));
  }

  static List<ShardItems> readAll(ByteReader in) {
    var all = new ArrayList<ShardItems>();
    while (in.remaining() > 0) {
      all.add(new ShardItems(in.varint(), in.list(JournalItem::read)));
    }
    return all;
  }

  /// The time of an item. A piece has none of its own, and gets `otherwise`.
  static long millis(JournalItem item, long otherwise) {
    return switch (item) {
      case JournalItem.Change change -> change.millis();
      case JournalItem.BaseEnd end -> end.millis();
      case JournalItem.Drop drop -> drop.millis();
      case JournalItem.BasePiece _ -> otherwise;
    };
  }
}
