package io.concordkv.storage.wal;

import io.concordkv.base.Check;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.storage.wal.LogWriter.Written;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// The write-ahead log of one event loop, shared by all Raft groups of that loop.
///
/// The problem: every change must be durable before it is acknowledged, but one sync takes far
/// longer than one append. So appends are buffered, and one sync serves all records that arrived
/// since the previous one (group commit).
///
/// 1. [#append(WalRecord)] adds a record to the current group in memory and returns the position
///    behind it.
/// 2. [#sync(long, Runnable)] hands all filled groups to a worker in the log lane. Only one write
///    runs at a time; new records fill the next groups meanwhile.
/// 3. The worker writes the groups, syncs the segment once and updates the marker of the
///    acknowledged position.
/// 4. Back on the loop, the callbacks of all durable positions run in the order of their calls. If
///    callbacks are left, the next write starts at once.
/// 5. A full segment is followed by a file that was prepared in the background. [#trim(long)]
///    retires complete segments, whose files are reused.
///
/// Invariants:
///
/// - After [#open] only the owning loop calls methods, and none of them waits for a sync.
/// - A *position* counts the bytes of all groups since the log was created. It only grows and does
///   not depend on segments.
/// - A callback runs only when the log is durable below its position.
/// - A failed write or sync is never retried, because the state of the disk is unknown then. The
///   error leaves the task and stops the node, and nothing more is acknowledged. The one exception
///   is a full disk at the start of a segment: the host's `Workers` may run that task again, and it
///   continues where it stopped.
/// - Before a host trims the log, it appends the records that it still needs from the oldest
///   segments again (hard states, log start marks) and syncs them.
public final class Wal implements AutoCloseable {
  /// A group of this size takes no more records.
  private static final int GROUP_BYTES = 1 << 20;

  private static final int MAX_FREE_BUFFERS = 3;
  private static final int MAX_REUSED_PAYLOAD_BYTES = 128 << 10;

  /// Upper bound of the header bytes of a record and its group.
  private static final int FRAME_BYTES = 128;

  private final Env env;
  private final WalOptions options;
  private final WalTail tail;
  private final long groupBytes;
  private final long maxUnsyncedBytes;
  private final LogWriter writer;
  private final SegmentPool spares;
  private final ArrayDeque<OpenSegment> segments;
  private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();
  private final ArrayDeque<GroupBuffer> free = new ArrayDeque<>();
  private final ByteWriter payloads = new ByteWriter();

  /// Groups that are full but not handed to the writer yet.
  private List<GroupBuffer> filled = new ArrayList<>();

  /// The group that takes new records.
  private GroupBuffer filling = new GroupBuffer();

  /// Callbacks that wait for the next segment.
  private List<Runnable> rotationWaiters = new ArrayList<>();

  /// The position after the last appended record.
  private long end;

  /// The position up to which the log is synced; at most `end`.
  private long durable;

  /// The free bytes of the newest segment behind `durable`.
  private long room;

  /// Whether the current group takes all records up to the next sync.
  private boolean joining;

  /// Whether a worker is writing. At most one is.
  private boolean writing;

  /// The time at which that write started.
  private long writeStartNanos;

  /// Whether a worker is checking the files. No write starts meanwhile.
  private boolean verifying;

  /// Whether writes are stopped for good; see [#halt].
  private boolean halted;

  private boolean closed;

  private record Waiter(long position, Runnable then) {}

  private Wal(Env env, String directory, WalOptions options, WalRecovery recovered) {
    this.env = env;
    this.options = options;
    tail = recovered.tail();
    groupBytes = Math.min(GROUP_BYTES, options.segmentBytes() / 2);
    maxUnsyncedBytes = 2 * options.maxBufferedBytes() + options.maxRecordBytes();
    writer =
        new LogWriter(env.files(), directory, options, env.random("wal/" + directory), recovered);
    spares = new SegmentPool(env, directory, options.segmentBytes());
    segments = new ArrayDeque<>(recovered.segments());
    var first = writer.begin();
    segments.add(first);
    StartMarker.create(env.files(), directory, start());
    room = first.capacity() - WalFormat.SEGMENT_HEADER_BYTES;
    end = recovered.end();
    durable = end;
    filling.begin(end);
    env.reached(
        switch (tail) {
          case CLEAN -> "wal/clean-tail";
          case TORN -> "wal/torn-tail";
          case LOST -> "wal/lost-tail";
        });
  }

  /// Opens or creates the log in `directory` and replays every durable record in order. Blocks.
  ///
  /// Records that were written but never acknowledged may be replayed too; they are durable then.
  /// Damage before the end is a [io.concordkv.base.CorruptionError]. [#tail()] describes the end.
  public static Wal open(
      Env env, String directory, WalOptions options, Consumer<WalRecord> replay) {
    return openAt(env, directory, options, (record, position) -> replay.accept(record));
  }

  /// [Opens and replays][#open(Env, String, WalOptions, Consumer)] the log, and also passes the
  /// position after each record: the result of its [#append(WalRecord)].
  public static Wal openAt(
      Env env, String directory, WalOptions options, ObjLongConsumer<WalRecord> replay) {
    return openAt(
        env,
        directory,
        options,
        replay,
        damage -> {
          throw damage.error();
        });
  }

  /// [Opens and replays][#openAt(Env, String, WalOptions, ObjLongConsumer)] the log for a host that
  /// can tolerate damage. `damaged` receives each unreadable part, in order with the records.
  public static Wal openAt(
      Env env,
      String directory,
      WalOptions options,
      ObjLongConsumer<WalRecord> replay,
      Consumer<WalDamage> damaged) {
    var recovered = WalRecovery.run(env.files(), directory, replay, damaged);
    boolean opened = false;
    try {
      var wal = new Wal(env, directory, options, recovered);
      opened = true;
      return wal;
    } finally {
      if (!opened) {
        recovered.marker().close();
      }
    }
  }

  /// The state of the end of the log at opening. A host that continues after [WalTail#LOST] must
  /// log that decision first: later openings report LOST only until the next sync.
  public WalTail tail() {
    return tail;
  }

  /// Buffers `record` and returns the position behind it. The record is not durable before
  /// [#sync(long, Runnable)] reports it.
  public long append(WalRecord record) {
    int bytes = record.payload().length();
    Check.that(!closed, "the log is closed: it takes no records");
    Check.that((record.kind() & ~0xFF) == 0, "the kind of a record is a byte");
    Check.that(
        bytes <= options.maxRecordBytes(),
        "a record has %d bytes, at most %d are allowed",
        bytes,
        options.maxRecordBytes());
    Check.that(
        end - durable + bytes <= maxUnsyncedBytes,
        "the buffer of the log is full: wait while overloaded() is true");
    if (filling.records() > 0
        && (filling.size() + bytes > groupBytes
            || filling.records() >= options.segmentRecords()
            || env.fault("wal/small-group"))
        && !joining) {
      endGroup();
    }
    filling.add(record);
    end = filling.end();
    return end;
  }

  /// Puts all records up to the next [#sync(long, Runnable)] into one group, whatever its size. A
  /// crash keeps all of them or none.
  public void joinUntilSync() {
    joining = true;
  }

  /// An empty writer for a payload of about `bytes`. Its buffer may be reused, so append the
  /// payload before the next call.
  public ByteWriter payloadWriter(int bytes) {
    if (bytes > MAX_REUSED_PAYLOAD_BYTES) {
      return new ByteWriter(bytes);
    }
    payloads.clear();
    return payloads;
  }

  private void endGroup() {
    filled.add(filling);
    var next = free.poll();
    filling = next == null ? new GroupBuffer() : next;
    filling.begin(end);
  }

  /// Runs `then` on the loop once the log is durable below `position`. One fdatasync serves all
  /// records that were appended before it began. Callbacks run in the order of the calls.
  public void sync(long position, Runnable then) {
    Check.that(!closed, "the log is closed: it cannot sync");
    Check.that(position <= end, "position %d is not appended yet, the end is %d", position, end);
    joining = false;
    if (position <= durable && waiters.isEmpty()) {
      env.loop().post(then);
      return;
    }
    waiters.add(new Waiter(position, then));
    write();
  }

  /// Hands all appended records to the operating system, on this thread and without a sync. They
  /// then survive the end of the process, but not a power cut. Returns false if that is not
  /// possible at once, for example during a sync: the caller then needs [#sync(long, Runnable)].
  public boolean tryWrite() {
    Check.that(!closed, "the log is closed: it cannot write");
    if (writing || verifying || halted) {
      return false;
    }
    if (filling.records() > 0) {
      endGroup();
    }
    if (!writer.writeUnsynced(filled)) {
      return false;
    }
    recycle(filled);
    filled.clear();
    return true;
  }

  private void write() {
    if (writing || halted) {
      return;
    }
    writeStartNanos = env.clock().nanos();
    if (filling.records() > 0) {
      endGroup();
    }
    writing = true;
    var groups = filled;
    var rotated = rotationWaiters;
    var spare = spares.ready();
    filled = new ArrayList<>();
    rotationWaiters = new ArrayList<>();
    env.workers()
        .run(
            Lane.LOG,
            () -> writer.write(groups, spare, !rotated.isEmpty()),
            env.loop(),
            written -> written(groups, rotated, written));
  }

  private void written(List<GroupBuffer> groups, List<Runnable> rotated, Written written) {
    writing = false;
    if (closed || halted) {
      closeWriterIfIdle();
      return;
    }
    durable = written.end();
    room = written.room();
    written.opened().forEach(this::opened);
    recycle(groups);
    if (written.usedSpare()) {
      spares.used();
      env.reached("wal/spare-used");
    }
    if (written.almostFull() && !env.fault("wal/no-spare")) {
      spares.prepare();
    }
    var told = new ArrayList<Runnable>(waiters.size());
    for (var waiter = waiters.peek();
        waiter != null && waiter.position <= durable;
        waiter = waiters.peek()) {
      told.add(waiters.remove().then);
    }
    told.addAll(rotated);
    if (!waiters.isEmpty() || !rotationWaiters.isEmpty()) {
      write();
    }
    told.forEach(Runnable::run);
  }

  /// Whether a file for the next segment is ready. If not, one is being prepared. Rotating without
  /// it would begin a small segment and could fail on a full disk.
  public boolean canRotate() {
    if (spares.ready() == null) {
      spares.prepare();
      return false;
    }
    return true;
  }

  /// Syncs all appended records, begins the next segment even if the current one is not full, and
  /// then runs `then`. An empty segment is kept.
  public void rotate(Runnable then) {
    Check.that(!closed, "the log is closed: it cannot rotate");
    rotationWaiters.add(then);
    write();
  }

  /// Adds a new segment. It replaces an empty one, whose name it takes.
  private void opened(OpenSegment segment) {
    if (segments.getLast().first() == segment.first()) {
      segments.removeLast();
    }
    segments.add(segment);
  }

  private void recycle(List<GroupBuffer> groups) {
    for (var group : groups) {
      if (free.size() < MAX_FREE_BUFFERS && group.isReusable()) {
        free.add(group);
      }
    }
  }

  /// The size in bytes at which a group is closed and written. Split larger records into parts of
  /// about this size if possible.
  public long groupBytes() {
    return groupBytes;
  }

  /// The position behind the last appended record.
  public long end() {
    return end;
  }

  /// The log is durable below this position.
  public long durable() {
    return durable;
  }

  /// Whether the buffer limit is reached and the host should stop appending for now. At twice the
  /// limit [#append(WalRecord)] fails.
  public boolean overloaded() {
    return halted || end - durable >= options.maxBufferedBytes();
  }

  /// The duration of the write and sync in progress; 0 without one.
  public long writeNanos() {
    return writing ? env.clock().nanos() - writeStartNanos : 0;
  }

  /// Reads the latest groups back, and passes the path of their segment to `overwritten` if they
  /// are gone. Does nothing while an earlier check is in progress.
  public void verify(Consumer<String> overwritten) {
    if (verifying || closed) {
      return;
    }
    verifying = true;
    env.workers()
        .run(
            Lane.LOG,
            writer::overwrittenSegment,
            env.loop(),
            path -> {
              verifying = false;
              closeWriterIfIdle();
              if (!closed) {
                path.ifPresent(overwritten);
              }
            });
  }

  /// Stops writing for good, because the files would not be found again. No further record becomes
  /// durable, and the log stays [#overloaded()].
  public void halt() {
    halted = true;
  }

  public boolean isHalted() {
    return halted;
  }

  /// Whether the last attempt to prepare a segment found the disk full. The current segment still
  /// takes records as long as they fit; the host should refuse requests that can wait.
  public boolean outOfSpace() {
    return spares.isFull();
  }

  /// Whether a record of `bytes` still fits behind the buffered ones, even on a full disk.
  public boolean fits(long bytes) {
    long needed = end - durable + bytes + FRAME_BYTES;
    var spare = spares.ready();
    return needed <= room
        || (spare != null && needed <= spare.capacity() - WalFormat.SEGMENT_HEADER_BYTES);
  }

  /// Removes all segments that end at or below `position`. They are deleted or reused one by one in
  /// the background, oldest first; some may still exist after a crash.
  public void trim(long position) {
    Check.that(position <= durable, "only durable positions can be trimmed");
    while (segments.size() > 1) {
      var oldest = segments.remove();
      if (segments.element().first() > position) {
        segments.addFirst(oldest);
        return;
      }
      spares.retire(oldest, start());
    }
  }

  /// Whether trimmed segments still exist.
  public boolean isTrimming() {
    return spares.isRetiring();
  }

  /// The first position of the oldest segment.
  public long start() {
    return segments.element().first();
  }

  /// The first position of the segment with `position`: [#trim(long)] with `position` cuts there.
  /// For a position that is not written yet, that of the newest segment.
  public long segmentStart(long position) {
    long start = start();
    for (var segment : segments) {
      if (segment.first() > position) {
        break;
      }
      start = segment.first();
    }
    return start;
  }

  /// The first position of the newest segment.
  public long newest() {
    return segments.getLast().first();
  }

  /// The oldest complete segment that ends above `position`; null if there is none. It does not
  /// change until it is trimmed.
  public @Nullable WalSegment completeFrom(long position) {
    OpenSegment before = null;
    for (var segment : segments) {
      if (before != null && segment.first() > position) {
        return new WalSegment(before.path(), before.first(), segment.first());
      }
      before = segment;
    }
    return null;
  }

  /// Starts a check of the segments that are complete at the time of the call.
  public WalScrub scrub() {
    return new WalScrub(env.files(), List.copyOf(segments));
  }

  /// Whether the segment with `damage` is still part of the log.
  public boolean has(WalDamage damage) {
    return segments.stream().anyMatch(segment -> segment.path().equals(damage.file()));
  }

  /// Releases the files, at once or when the current write ends. Unsynced records are lost and
  /// their callbacks never run, so a host syncs before it closes.
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      spares.close();
      closeWriterIfIdle();
    }
  }

  private void closeWriterIfIdle() {
    if (closed && !writing && !verifying) {
      writer.close();
    }
  }
}
