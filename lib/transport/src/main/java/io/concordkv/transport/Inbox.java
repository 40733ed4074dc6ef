package io.concordkv.transport;

import io.concordkv.base.Check;
import io.concordkv.base.env.Scheduler;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The batches of frames that arrived at a node and wait for its loop. Batches of one lane are
/// handled in order of arrival, and an earlier lane goes first. The inbox itself is unbounded: the
/// caller of [#add] limits the waiting frames.
///
/// Thread safety: any thread may add; the receiver is called on the loop.
public final class Inbox {
  private final Scheduler loop;
  private final List<ConcurrentLinkedQueue<Batch>> lanes;
  private final Runnable nextTask = this::handleNext;

  /// The receiver of all frames. It is null until it is set, which happens once.
  private volatile @Nullable Receiver receiver;

  private volatile boolean closed;

  private record Batch(long from, List<Frame> frames, Runnable then) {}

  public Inbox(Scheduler loop) {
    this.loop = loop;
    lanes = Stream.of(Lane.values()).map(_ -> new ConcurrentLinkedQueue<Batch>()).toList();
  }

  /// See [Transport#onFrame].
  public void onFrame(Receiver to) {
    Check.that(receiver == null, "a transport has only one receiver");
    receiver = to;
  }

  /// Queues frames, to be handled in one task. `then` runs after them, also on the loop.
  public void add(long from, Lane lane, List<Frame> frames, Runnable then) {
    lanes.get(lane.code()).add(new Batch(from, frames, then));
    // One task for each batch. A task handles the most urgent batch, which may be a different one.
    loop.post(nextTask);
  }

  /// Drops all waiting frames.
  public void close() {
    closed = true;
  }

  private void handleNext() {
    for (var lane : lanes) {
      var batch = lane.poll();
      if (batch != null) {
        handle(batch);
        return;
      }
    }
  }

  private void handle(Batch batch) {
    var to = receiver;
    if (to != null) {
      for (var frame : batch.frames) {
        if (closed) {
          return;
        }
        to.receive(batch.from, frame);
      }
    }
    batch.then.run();
  }
}
