package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A key in the list. All links are written with release and read with acquire, so a reader sees
/// complete nodes only.
final class SkipListNode {
  /// The memory of a node without its key and versions, in bytes.
  static final int OVERHEAD_BYTES = 104;

  private static final VarHandle NEXT = MethodHandles.arrayElementVarHandle(SkipListNode[].class);
  private static final VarHandle PREVIOUS;
  private static final VarHandle NEWEST;

  static {
    try {
      var lookup = MethodHandles.lookup();
      PREVIOUS = lookup.findVarHandle(SkipListNode.class, "previous", SkipListNode.class);
      NEWEST = lookup.findVarHandle(SkipListNode.class, "newest", SkipListLink.class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  final Bytes key;

  /// The array of the key, copied here: a search compares many nodes, and each further object costs
  /// a cache miss.
  private final byte[] array;

  private final int from;
  private final int to;
  private final SkipListNode[] next;

  @SuppressWarnings("unused") // through its handle
  private @Nullable SkipListNode previous;

  @SuppressWarnings("unused") // through its handle
  private @Nullable SkipListLink newest;

  SkipListNode(Bytes key, int height) {
    this.key = key;
    this.array = key.sharedArray();
    this.from = key.sharedOffset();
    this.to = from + key.length();
    this.next = new SkipListNode[height];
  }

  /// Compares this node's key with the bytes of `other` from `start` to `end`.
  int compareTo(byte[] other, int start, int end) {
    return Arrays.compareUnsigned(array, from, to, other, start, end);
  }

  @Nullable SkipListNode next(int level) {
    return (SkipListNode) NEXT.getAcquire(next, level);
  }

  void setNext(int level, @Nullable SkipListNode node) {
    NEXT.setRelease(next, level, node);
  }

  @Nullable SkipListNode previous() {
    return (SkipListNode) PREVIOUS.getAcquire(this);
  }

  void setPrevious(@Nullable SkipListNode node) {
    PREVIOUS.setRelease(this, node);
  }

  @Nullable SkipListLink newest() {
    return (SkipListLink) NEWEST.getAcquire(this);
  }

  void setNewest(SkipListLink version) {
    NEWEST.setRelease(this, version);
  }
}
