package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The four slots of the file header, in two pairs.
///
/// 1. A new header is written to the pair without the current one, slot by slot, each synced before
///    the next. So a crash damages at most one slot. It is never the only copy of a durable header.
/// 2. The newest valid header is current. Two damaged slots cannot result from a crash, and the
///    newest header may be lost. The file is refused then.
final class HeaderSlots {
  private final StoredFile stored;
  private final long file;

  /// The pair for the next header.
  private int pair;

  /// The valid header with the highest generation, or null in a new file.
  private @Nullable TreeHeader newest;

  private HeaderSlots(StoredFile stored, long file) {
    this.stored = stored;
    this.file = file;
  }

  /// The slots of a file without a header.
  static HeaderSlots none(StoredFile stored, long file) {
    return new HeaderSlots(stored, file);
  }

  /// Reads the slots and repairs damaged ones with the newest header.
  static HeaderSlots read(StoredFile stored, long file) {
    var heads = new HeaderSlots(stored, file);
    var slots = ByteBuffer.allocate(TreeHeader.SLOTS_BYTES);
    stored.read(0, slots);
    var found = new @Nullable TreeHeader[TreeHeader.SLOTS];
    int damaged = 0;
    int best = -1;
    for (int slot = 0; slot < TreeHeader.SLOTS; slot++) {
      var head = TreeHeader.decode(slots, file, slot);
      found[slot] = head;
      if (head == null) {
        damaged += TreeHeader.isBlank(slots, slot) ? 0 : 1;
      } else if (best < 0 || head.generation() > Objects.requireNonNull(found[best]).generation()) {
        best = slot;
      }
    }
    if (best < 0 || damaged > 1) {
      throw PageFormat.damagedHead(stored.path(), damaged + " slots of the head are damaged");
    }
    var newest = Objects.requireNonNull(found[best]);
    heads.newest = newest;
    heads.pair = 1 - best / 2;
    for (int slot = 0; slot < TreeHeader.SLOTS; slot++) {
      boolean stale = slot / 2 == best / 2 && !newest.equals(found[slot]);
      if (stale || (found[slot] == null && !TreeHeader.isBlank(slots, slot))) {
        heads.put(newest, slot);
      }
    }
    return heads;
  }

  TreeHeader newest() {
    return Objects.requireNonNull(newest);
  }

  /// Writes `head` durably as the newest header.
  void write(TreeHeader head) {
    put(head, 2 * pair);
    put(head, 2 * pair + 1);
    pair = 1 - pair;
    newest = head;
  }

  /// The newest valid header, whatever the state of the other slots; null if there is none.
  static @Nullable TreeHeader look(StoredFile stored, long file) {
    var slots = ByteBuffer.allocate(TreeHeader.SLOTS_BYTES);
    stored.read(0, slots);
    TreeHeader newest = null;
    for (int slot = 0; slot < TreeHeader.SLOTS; slot++) {
      var head = TreeHeader.decode(slots, file, slot);
      if (head != null && (newest == null || head.generation() > newest.generation())) {
        newest = head;
      }
    }
    return newest;
  }

  /// Checks that all used slots are valid.
  static void check(StoredFile stored, long file) {
    var slots = ByteBuffer.allocate(TreeHeader.SLOTS_BYTES);
    stored.read(0, slots);
    for (int slot = 0; slot < TreeHeader.SLOTS; slot++) {
      if (!TreeHeader.isBlank(slots, slot) && TreeHeader.decode(slots, file, slot) == null) {
        throw PageFormat.damagedHead(stored.path(), "slot " + slot + " of the head is damaged");
      }
    }
  }

  private void put(TreeHeader head, int slot) {
    stored.write((long) slot * TreeHeader.SLOT_BYTES, head.encode(file, slot));
    stored.sync();
  }
}
