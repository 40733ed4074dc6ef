package io.concordkv.node.order;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/// Merges the events of one watch from several shards by their revisions. An event waits until all
/// shards are complete through its revision. Not thread-safe.
///
/// Invariant: [#take] returns each event once, in order, and never a part of a revision.
///
/// @param <E> an event
public final class RevisionMerge<E> {
  private final class Source {
    final ArrayDeque<E> events = new ArrayDeque<>(0);

    /// The revision up to which all events of the shard have arrived.
    long position;

    Source(long position) {
      this.position = position;
    }
  }

  private final TreeMap<Long, Source> sources = new TreeMap<>();
  private final ToLongFunction<E> revisionOf;

  /// @param after the revision before the first event of the watch
  public RevisionMerge(Collection<Long> shards, long after, ToLongFunction<E> revisionOf) {
    this.revisionOf = revisionOf;
    shards.forEach(shard -> sources.put(shard, new Source(after)));
  }

  private Source source(long shard) {
    return Objects.requireNonNull(sources.get(shard));
  }

  /// Adds the next events of a shard, which is then complete through `position`.
  public void add(long shard, List<E> events, long position) {
    var source = source(shard);
    source.events.addAll(events);
    source.position = Math.max(source.position, position);
  }

  /// The revision up to which all events of `shard` have arrived.
  public long position(long shard) {
    return source(shard).position;
  }

  /// The revision up to which all events of all shards have arrived.
  public long complete() {
    return sources.values().stream().mapToLong(source -> source.position).min().orElseThrow();
  }

  /// Whether events of `shard` wait.
  public boolean holds(long shard) {
    return !source(shard).events.isEmpty();
  }

  /// The revision of the newest waiting event, or 0 if none waits.
  public long newest() {
    return sources.values().stream()
        .filter(source -> !source.events.isEmpty())
        .mapToLong(source -> revisionOf.applyAsLong(source.events.getLast()))
        .max()
        .orElse(0);
  }

  /// Removes the events of the complete revisions up to `limit`, and returns them in order.
  public List<E> take(long limit) {
    long through = Math.min(limit, complete());
    var taken = new ArrayList<E>();
    for (var source : sources.values()) {
      while (!source.events.isEmpty()
          && revisionOf.applyAsLong(source.events.getFirst()) <= through) {
        taken.add(source.events.remove());
      }
    }
    taken.sort(Comparator.comparingLong(revisionOf));
    return taken;
  }
}
