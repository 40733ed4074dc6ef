package io.concordkv.storage.wal;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.Workers.Lane;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Removes trimmed segments and prepares the next one. A trimmed segment of the full size is
/// reused; otherwise a new file is allocated. Owned by the loop; one step at a time runs in the
/// background.
///
/// Under steady writes, the next segment is usually ready before the oldest one is trimmed. So the
/// pool keeps that one as a second spare for some time. Otherwise each byte of the log would be
/// written twice, first as a zero.
///
/// Each rename or deletion is durable before the next one. So after a power cut the remaining
/// segments are contiguous, and no file has two names.
final class SegmentPool {
  private static final int STEP_BYTES = 4 << 20;
  private static final Duration RETRY = Duration.ofSeconds(1);

  private static final Duration SECOND_SPARE_LIFE = Duration.ofSeconds(20);

  private final Env env;
  private final String directory;
  private final long segmentBytes;
  private final ArrayDeque<Retired> retired = new ArrayDeque<>();

  /// The segment that the next rotation takes, or null.
  private @Nullable SpareSegment ready;

  /// The segment that is being filled to its full size, or null.
  private @Nullable SpareSegment growing;

  /// A further trimmed segment that is kept for reuse, or null.
  private @Nullable SpareSegment second;

  /// A second spare whose time is over.
  private @Nullable SpareSegment expired;

  /// Whether the log has asked for a segment that is not ready yet.
  private boolean wanted;

  /// Whether a worker is running a step. At most one is.
  private boolean busy;

  /// Whether the disk had no room for a segment.
  private boolean full;

  private boolean closed;

  /// The number of spare files so far, for their names.
  private long made;

  /// A trimmed segment, and the first position of the next one.
  private record Retired(OpenSegment segment, long end) {}

  SegmentPool(Env env, String directory, long segmentBytes) {
    this.env = env;
    this.directory = directory;
    this.segmentBytes = segmentBytes;
  }

  /// The spare segment, or null. It stays in the pool until [#used()].
  @Nullable SpareSegment ready() {
    return ready;
  }

  void used() {
    ready = second;
    second = null;
  }

  /// Prepares a spare segment unless there is one.
  void prepare() {
    if (ready == null && !wanted) {
      wanted = true;
      step();
    }
  }

  void retire(OpenSegment segment, long end) {
    retired.add(new Retired(segment, end));
    step();
  }

  /// Whether trimmed segments still exist.
  boolean isRetiring() {
    return busy || !retired.isEmpty();
  }

  /// Whether the last attempt to prepare a segment found the disk full.
  boolean isFull() {
    return full;
  }

  void close() {
    closed = true;
  }

  private void step() {
    if (busy || closed) {
      return;
    }
    var next = retired.poll();
    if (next != null) {
      var segment = next.segment;
      boolean recycles = second == null && segment.capacity() == segmentBytes;
      var spare = recycles ? new SpareSegment(newPath(), segmentBytes) : null;
      start(
          () -> {
            StartMarker.advance(env.files(), directory, next.end);
            return retire(segment.path(), spare);
          },
          this::retired);
    } else if (expired != null) {
      var path = expired.path();
      expired = null;
      start(() -> retire(path, null), this::retired);
    } else if (wanted && ready == null && !full) {
      var before = growing == null ? new SpareSegment(newPath(), 0) : growing;
      growing = before;
      start(() -> grow(before), this::grown);
    }
  }

  private String newPath() {
    return directory + "/" + WalFormat.SPARE_PREFIX + "-" + ++made;
  }

  private <T> void start(Supplier<T> work, Consumer<T> then) {
    busy = true;
    env.workers()
        .run(
            Lane.BACKGROUND,
            work,
            env.loop(),
            result -> {
              busy = false;
              then.accept(result);
              step();
            });
  }

  private Optional<SpareSegment> retire(String path, @Nullable SpareSegment spare) {
    if (spare == null) {
      env.files().delete(path);
      env.files().syncDirectory(directory);
    } else {
      env.files().recycle(path, spare.path());
    }
    return Optional.ofNullable(spare);
  }

  private void retired(Optional<SpareSegment> spare) {
    if (spare.isPresent()) {
      env.reached("wal/segment-recycled");
      add(spare.get());
    }
    full = false;
  }

  private void add(SpareSegment spare) {
    if (ready == null && growing == null) {
      ready = spare;
      wanted = false;
    } else {
      second = spare;
      env.loop().after(SECOND_SPARE_LIFE, () -> expire(spare));
    }
  }

  private void expire(SpareSegment spare) {
    if (spare.equals(second) && expired == null) {
      expired = second;
      second = null;
      step();
    }
  }

  /// Allocates the next part of the file. A result with capacity 0 means that the disk is full.
  private SpareSegment grow(SpareSegment spare) {
    long capacity =
        Math.min(segmentBytes, spare.capacity() + env.limit("wal/growth-bytes", STEP_BYTES, 20000));
    try (var file = env.files().open(spare.path(), Mode.WRITE)) {
      file.preallocate(capacity);
      return new SpareSegment(spare.path(), capacity);
    } catch (FileException e) {
      if (e.kind() != FileException.Kind.NO_SPACE) {
        throw e;
      }
    }
    // Without a free inode, the file was not created.
    if (env.files().exists(spare.path())) {
      env.files().delete(spare.path());
    }
    return new SpareSegment(spare.path(), 0);
  }

  private void grown(SpareSegment spare) {
    full = spare.capacity() == 0;
    growing = full || spare.capacity() == segmentBytes ? null : spare;
    if (full && second != null) {
      full = false;
      wanted = false;
      used();
    } else if (full) {
      env.reached("wal/disk-full");
      env.loop().after(RETRY, this::retry);
    } else if (growing == null) {
      add(spare);
    }
  }

  private void retry() {
    if (full) {
      full = false;
      step();
    }
  }
}
