package io.concordkv.index.service;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.index.IndexSchema;
import io.concordkv.index.ReplicaIndex;
import io.concordkv.node.api.Caller;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.IndexStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the index of one replica equal to its keys, on a virtual thread of its own.
///
/// 1. Compare. It notes the revision, pages through the keys, and indexes the differences.
/// 2. Follow. It watches from the noted revision. The index is ready at the revision of the last
///    page, since the watch has then repeated all changes during the comparison.
/// 3. Publish. It opens a new view between two revisions: when a query needs one, or each second.
///
/// It returns to step 1 if the watch loses changes or the state of the replica is replaced. After a
/// failure of the index, it deletes the files and begins again, with growing pauses.
final class IndexFollower {
  private static final Logger LOG = LoggerFactory.getLogger(IndexFollower.class);
  private static final Duration PROGRESS_PERIOD = Duration.ofMillis(5);
  private static final Duration VIEW_PERIOD = Duration.ofSeconds(1);
  private static final Duration COMMIT_PERIOD = Duration.ofSeconds(30);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration LAST_PAUSE = Duration.ofMinutes(1);

  /// Estimated memory of an empty index with its watch.
  private static final long OPEN_BYTES = 128 << 10;

  final IndexedKeys keys;
  final PublishedViews views;
  private final IndexDeclaration declaration;
  private final IndexResources shared;
  private final String directory;
  private final Semaphore news = new Semaphore(0);
  private final CountDownLatch stop = new CountDownLatch(1);
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final AtomicLong comparedKeys = new AtomicLong();
  private final NodeAnswers answers =
      new NodeAnswers(Caller.CLUSTER, this::isStopped, Runnable::run);
  private volatile boolean discards;
  private volatile @Nullable FollowedChanges followed;
  private volatile @Nullable IOException damage;
  private volatile String problem = "";

  IndexFollower(
      IndexDeclaration declaration, IndexedKeys keys, IndexResources shared, String directory) {
    this.declaration = declaration;
    this.keys = keys;
    this.shared = shared;
    this.directory = directory;
    views = new PublishedViews(news::release);
  }

  /// @param earlier ends when no other indexer uses the directory
  void startAfter(CompletableFuture<?> earlier) {
    var _ = earlier.thenRun(() -> Thread.ofVirtual().name(directory).start(this::run));
  }

  /// @param discard whether to delete the files
  CompletableFuture<?> stop(boolean discard) {
    discards = discard;
    stop.countDown();
    news.release();
    return ended;
  }

  private boolean isStopped() {
    return stop.getCount() == 0;
  }

  /// Reports damage that a query has found.
  void damaged(IOException found) {
    if (views.isReady()) {
      damage = found;
      news.release();
    }
  }

  /// The revisions from the oldest waiting change to the newest one, or 0 during a comparison.
  long lag() {
    var changes = followed;
    return changes == null ? 0 : changes.lag();
  }

  /// The progress while the index is not ready.
  IndexStatus.Builder progress() {
    return IndexStatus.newBuilder().setIndexedKeys(comparedKeys.get()).setProblem(problem);
  }

  private void run() {
    try {
      long pauseNanos = 0;
      while (!stop.await(pauseNanos, TimeUnit.NANOSECONDS)) {
        long start = System.nanoTime();
        var longest = attempt();
        pauseNanos =
            Math.clamp(
                isPast(start, LAST_PAUSE) ? 0 : 2 * pauseNanos,
                FIRST_PAUSE.toNanos(),
                longest.toNanos());
      }
      if (discards) {
        discard();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      ended.complete(true);
    }
  }

  /// Runs until the stop or a failure. Returns the longest pause before the next attempt.
  private Duration attempt() throws InterruptedException {
    try (var memory = shared.memory.open(keys.keyspace())) {
      // A replica without data fails here, before it has any file.
      var _ = keys.mark(answers, true);
      memory.resize(OPEN_BYTES);
      new OpenIndex(memory).serve();
    } catch (ConcordException e) {
      problem = String.valueOf(e.getMessage());
    } catch (IOException | RuntimeException | CorruptionError e) {
      problem = String.valueOf(e.getMessage());
      shared.failures.increment();
      LOG.warn(
          "an index failed and is built again name={} directory={} reason={}",
          declaration.getName(),
          directory,
          problem);
      discard();
      return LAST_PAUSE;
    }
    return VIEW_PERIOD;
  }

  private void discard() {
    try {
      shared.threads.change(() -> shared.files.discard(directory));
    } catch (IOException e) {
      LOG.warn("cannot delete an index directory={} reason={}", directory, e.getMessage());
    }
  }

  private static boolean isPast(long startNanos, Duration period) {
    return System.nanoTime() - startNanos >= period.toNanos();
  }

  /// The index from its opening to its closing.
  private final class OpenIndex {
    private final IndexMemory.Held memory;
    private final ReplicaIndex index;
    private long viewNanos;
    private long commitNanos = System.nanoTime();
    private boolean uncommitted;

    OpenIndex(IndexMemory.Held memory) throws IOException {
      this.memory = memory;
      index =
          shared.threads.index(() ->
              new ReplicaIndex(
                  new IndexSchema(declaration),
                  shared.files,
                  directory,
                  shared.memory.bufferBytes(),
                  shared::merge));
    }

    void serve() throws IOException, InterruptedException {
      try {
        while (!isStopped()) {
          var start = keys.mark(answers, true);
          long ready = compare();
          try (var changes =
              new FollowedChanges(keys, start.revision(), shared.memory, news::release)) {
            followed = changes;
            follow(changes, start.era(), ready);
          } finally {
            followed = null;
          }
          views.publish(null);
        }
        if (!discards) {
          shared.threads.change(index::commit);
        }
      } finally {
        // Closing waits for merges, so it must not occupy a thread of the other indexes.
        try (index) {
          views.publish(null);
        }
      }
    }

    /// Returns the revision of the last page.
    private long compare() throws IOException, InterruptedException {
      comparedKeys.set(0);
      var comparison = shared.threads.index(index::compare);
      var from = keys.span().key();
      while (true) {
        shared.pages.acquire();
        try {
          var page = keys.page(answers, from);
          var pairs = new TreeMap<Bytes, Bytes>();
          page.pairs().forEach(pair -> pairs.put(pair.key(), pair.value()));
          change(() -> comparison.add(pairs));
          comparedKeys.addAndGet(pairs.size());
          if (!page.more()) {
            change(comparison::end);
            damage = null;
            return page.revision();
          }
          from = pairs.lastKey().successor();
        } finally {
          shared.pages.release();
        }
      }
    }

    /// Returns if a new comparison is needed.
    private void follow(FollowedChanges changes, long era, long ready)
        throws IOException, InterruptedException {
      long published = -1;
      while (!isStopped() && !views.isWanted(mark -> mark.era() > era)) {
        var found = damage;
        if (found != null) {
          throw found;
        }
        long revision = apply(changes);
        if (revision < 0) {
          return;
        }
        long last = published;
        if (revision >= ready
            && revision > last
            && (last < 0
                || isPast(viewNanos, VIEW_PERIOD)
                || views.isWanted(mark -> mark.revision() > last && mark.revision() <= revision))) {
          publish(era, revision);
          published = revision;
        }
        if (uncommitted && isPast(commitNanos, COMMIT_PERIOD)) {
          change(index::commit);
          uncommitted = false;
          commitNanos = System.nanoTime();
        }
        var pause = uncommitted || revision > published ? VIEW_PERIOD : LAST_PAUSE;
        if (revision < ready || views.isWanted(mark -> mark.revision() > revision)) {
          changes.askForProgress();
          pause = PROGRESS_PERIOD;
        }
        var _ = news.tryAcquire(pause.toNanos(), TimeUnit.NANOSECONDS);
        news.drainPermits();
      }
    }

    /// Returns the revision of the index; -1: the watch has lost changes.
    private long apply(FollowedChanges changes) throws IOException {
      var batch = changes.take();
      if (batch == null) {
        return -1;
      }
      if (!batch.events().isEmpty()) {
        change(() -> {
          for (var event : batch.events()) {
            switch (event.kind()) {
              case PUT -> index.put(event.pair().key(), event.pair().value());
              case DELETE -> index.delete(event.pair().key());
            }
          }
        });
        changes.applied(batch);
      }
      return batch.revision();
    }

    private void publish(long era, long revision) throws IOException {
      shared.threads.change(() -> {
        views.publish(new PublishedViews.Version(index.view(), era, revision));
        countMemory();
      });
      viewNanos = System.nanoTime();
      problem = "";
    }

    private void change(IndexThreads.Step step) throws IOException {
      uncommitted = true;
      shared.threads.change(() -> {
        step.run();
        countMemory();
        if (shared.memory.isTight()) {
          index.flush();
          countMemory();
        }
      });
    }

    /// An index that does not fit closes, and tries again later.
    private void countMemory() throws IOException {
      if (!memory.tryResize(OPEN_BYTES + index.memoryBytes())) {
        index.flush();
        memory.resize(OPEN_BYTES + index.memoryBytes());
      }
    }
  }
}
