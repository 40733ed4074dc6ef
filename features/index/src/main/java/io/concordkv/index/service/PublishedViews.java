package io.concordkv.index.service;

import io.concordkv.index.IndexView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Hands the views of an index from its indexer to queries. Waiting queries share one new view.
final class PublishedViews {
  /// The content of an index at one revision. Its owner closes it.
  record Version(IndexView view, long era, long revision) implements AutoCloseable {
    boolean has(IndexedKeys.Mark mark) {
      return era >= mark.era() && revision >= mark.revision();
    }

    Version share() {
      return new Version(view.share(), era, revision);
    }

    @Override
    public void close() throws IOException {
      view.close();
    }
  }

  /// The limits of the versions that queries keep between their passes.
  private static final int MAX_KEPT = 8;

  private static final Duration KEPT_IDLE = Duration.ofSeconds(30);

  private record Kept(Version version, long usedNanos) {}

  /// By revision, in the order of their last use.
  private final LinkedHashMap<Long, Kept> kept = new LinkedHashMap<>();

  private final Runnable wake;
  private final List<IndexedKeys.Mark> wanted = new ArrayList<>();
  private @Nullable Version current;

  /// @param wake tells the indexer that a query waits
  PublishedViews(Runnable wake) {
    this.wake = wake;
  }

  /// Waits for a version with `mark`. Returns the newest one, which may be older after `patience`.
  /// Returns null while the index is being built.
  synchronized @Nullable Version await(IndexedKeys.Mark mark, Duration patience)
      throws InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    wanted.add(mark);
    try {
      while ((current == null || !current.has(mark)) && end - System.nanoTime() > 0) {
        wake.run();
        TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
      }
    } finally {
      wanted.remove(mark);
    }
    return current == null || current.era < mark.era() ? null : current.share();
  }

  /// Keeps `version` for the further passes of a query.
  synchronized void keep(Version version) throws IOException {
    var replaced = kept.putLast(version.revision, new Kept(version.share(), System.nanoTime()));
    if (replaced != null) {
      replaced.version.close();
    } else if (kept.size() > MAX_KEPT) {
      kept.pollFirstEntry().getValue().version.close();
    }
  }

  /// Returns the version of an earlier pass, or null if it is gone.
  synchronized @Nullable Version kept(long revision) {
    var found = kept.get(revision);
    return found == null ? null : found.version.share();
  }

  private void releaseKept(boolean all) throws IOException {
    while (!kept.isEmpty()
        && (all
            || System.nanoTime() - kept.firstEntry().getValue().usedNanos > KEPT_IDLE.toNanos())) {
      kept.pollFirstEntry().getValue().version.close();
    }
  }

  synchronized boolean isReady() {
    return current != null;
  }

  /// Whether a query waits for such a mark.
  synchronized boolean isWanted(Predicate<IndexedKeys.Mark> test) {
    return wanted.stream().anyMatch(test);
  }

  /// @param next the new version, or null if the index cannot serve
  void publish(@Nullable Version next) throws IOException {
    Version old;
    synchronized (this) {
      old = current;
      current = next;
      notifyAll();
      releaseKept(next == null || old == null || next.era != old.era);
    }
    if (old != null) {
      old.close();
    }
  }
}
