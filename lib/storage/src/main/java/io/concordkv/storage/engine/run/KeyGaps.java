package io.concordkv.storage.engine.run;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An immutable set of disjoint key ranges, for [TombstoneCache]. Above its size limit, it forgets
/// the ranges with the fewest tombstones.
final class KeyGaps {
  private static final int OVERHEAD_BYTES = 120;

  /// The keys from `from` (inclusive) to `to` (exclusive).
  ///
  /// @param tombstones an estimate of the tombstones in the range
  /// @param since no key of the range was put after this version of the content
  record Gap(Bytes from, Bytes to, long tombstones, long since) {
    boolean overlaps(Gap other) {
      return from.compareTo(other.to) < 0 && other.from.compareTo(to) < 0;
    }

    /// Returns the part of this range that lies in `other`.
    Gap within(Gap other) {
      return new Gap(max(from, other.from), min(to, other.to), tombstones, since);
    }

    /// Returns the range that spans both.
    Gap joined(Gap other) {
      return new Gap(
          min(from, other.from),
          max(to, other.to),
          Math.max(tombstones, other.tombstones),
          Math.max(since, other.since));
    }

    private long bytes() {
      return (long) OVERHEAD_BYTES + from.length() + to.length();
    }
  }

  /// In the order of their keys.
  private final List<Gap> gaps;

  private final int maxBytes;

  /// Creates an empty set.
  KeyGaps(int maxBytes) {
    this(List.of(), maxBytes);
  }

  private KeyGaps(List<Gap> gaps, int maxBytes) {
    this.maxBytes = maxBytes;
    this.gaps = gaps;
  }

  private static Bytes min(Bytes a, Bytes b) {
    return a.compareTo(b) <= 0 ? a : b;
  }

  private static Bytes max(Bytes a, Bytes b) {
    return a.compareTo(b) >= 0 ? a : b;
  }

  boolean isEmpty() {
    return gaps.isEmpty();
  }

  /// Returns the range that contains `key`, or null.
  @Nullable Gap around(Bytes key) {
    int at = firstEndingAfter(key);
    return at < gaps.size() && gaps.get(at).from.compareTo(key) <= 0 ? gaps.get(at) : null;
  }

  List<Gap> overlapping(Gap range) {
    int first = firstEndingAfter(range.from);
    int end = first;
    while (end < gaps.size() && gaps.get(end).overlaps(range)) {
      end++;
    }
    return gaps.subList(first, end);
  }

  /// Adds a range, and joins it with those that it overlaps.
  KeyGaps with(Gap added) {
    var overlapped = overlapping(added);
    return replace(
        firstEndingAfter(added.from),
        overlapped.size(),
        overlapped.stream().reduce(added, Gap::joined));
  }

  /// Splits the range that contains `key`.
  KeyGaps without(Bytes key) {
    var split = around(key);
    if (split == null) {
      return this;
    }
    long half = split.tombstones / 2;
    return replace(
        firstEndingAfter(key),
        1,
        new Gap(split.from, key.detached(), half, split.since),
        new Gap(key.successor(), split.to, half, split.since));
  }

  private KeyGaps replace(int first, int count, Gap... parts) {
    var next = new ArrayList<>(gaps.subList(0, first));
    for (var part : parts) {
      if (part.tombstones > 0 && part.from.compareTo(part.to) < 0 && part.bytes() <= maxBytes) {
        next.add(part);
      }
    }
    next.addAll(gaps.subList(first + count, gaps.size()));
    for (long bytes = next.stream().mapToLong(Gap::bytes).sum(); bytes > maxBytes; ) {
      var least = Collections.min(next, Comparator.comparingLong(Gap::tombstones));
      next.remove(least);
      bytes -= least.bytes();
    }
    return new KeyGaps(next, maxBytes);
  }

  private int firstEndingAfter(Bytes key) {
    int low = 0;
    int high = gaps.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (gaps.get(middle).to.compareTo(key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
