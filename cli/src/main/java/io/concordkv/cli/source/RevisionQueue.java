package io.concordkv.cli.source;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.mvccpb.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The whole revisions of a store from one on. A thread reads ahead, so that the next batch
/// collects while the previous one is written.
public final class RevisionQueue implements AutoCloseable {
  /// A limit for readers that must outlast compactions: a quarter of the heap, and at most 1 GiB.
  public static final int BACKLOG_BYTES =
      (int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4);

  private static final int MAX_QUEUED_BYTES = 16 << 20;

  private static final int EVENT_BYTES = 32;

  /// The approximate heap size of an event's objects.
  private static final long OBJECT_BYTES = 256;

  /// @param bytes about the size of its keys and values
  public record Change(long revision, List<Event> events, long bytes) {}

  private final BlockingQueue<Change> queue = new LinkedBlockingQueue<>();
  private final Semaphore room;
  private final int maxBytes;
  private final CountDownLatch started = new CountDownLatch(1);
  private final Thread reader;
  private volatile @Nullable RuntimeException failure;

  /// @param fragments as in [EventStream]
  public RevisionQueue(ConcordClient store, long first, boolean fragments) {
    this(store, first, fragments, MAX_QUEUED_BYTES);
  }

  /// @param first the first revision, or 0 for the next change after [#awaitStart]
  /// @param maxBytes limit of the memory for waiting revisions. A larger revision waits alone
  public RevisionQueue(ConcordClient store, long first, boolean fragments, int maxBytes) {
    this.maxBytes = maxBytes;
    room = new Semaphore(maxBytes);
    reader = Thread.ofVirtual().start(() -> read(store, first, fragments));
  }

  private void read(ConcordClient store, long first, boolean fragments) {
    try (var stream =
        new EventStream(store, KeySpan.of(ByteString.EMPTY), first, false, fragments)) {
      var open = new ArrayList<Event>();
      while (true) {
        if (stream.next() != 0) {
          started.countDown();
        }
        var message =
            stream.poll(started.getCount() == 0 ? Duration.ofMinutes(1) : Duration.ofMillis(10));
        for (var part : message == null ? List.<EventStream.Part>of() : message.parts()) {
          // A fragment may end exactly with its revision.
          if (!open.isEmpty() && open.getFirst().getKv().getModRevision() != part.revision()) {
            add(open);
          }
          open.addAll(part.events());
          if (part.complete()) {
            add(open);
          }
        }
      }
    } catch (RuntimeException ended) {
      failure = ended;
      started.countDown();
    } catch (InterruptedException closed) {
      // The queue is no longer read.
    }
  }

  private void add(List<Event> events) throws InterruptedException {
    long bytes = 0;
    for (var event : events) {
      bytes += EVENT_BYTES + event.getKv().getKey().size() + event.getKv().getValue().size();
    }
    var change = new Change(events.getFirst().getKv().getModRevision(), List.copyOf(events), bytes);
    events.clear();
    room.acquire(permits(change));
    queue.add(change);
  }

  private int permits(Change change) {
    return (int) Math.min(change.bytes + OBJECT_BYTES * change.events.size(), maxBytes);
  }

  /// Returns whether the watch has started, or failed, within `timeout`.
  public boolean awaitStart(Duration timeout) throws InterruptedException {
    return started.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Returns the next revision, or null after `timeout`.
  ///
  /// @throws ClientException.Compacted if the store no longer has it
  public @Nullable Change poll(Duration timeout) throws InterruptedException {
    var ended = failure;
    var change = queue.poll(ended == null ? timeout.toNanos() : 0, TimeUnit.NANOSECONDS);
    if (change != null) {
      room.release(permits(change));
    } else if (ended != null) {
      throw ended;
    }
    return change;
  }

  @Override
  public void close() {
    reader.interrupt();
  }
}
