package io.concordkv.replica;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import io.concordkv.replica.wire.StreamFrame;
import io.concordkv.replica.wire.StreamFrame.State;
import io.concordkv.replica.wire.StreamFrame.StreamId;
import java.util.ArrayDeque;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Receives a state, part by part and in order, on a worker. Keeps parts behind a missing one, and
/// reports the missing one to the sender at once.
final class IncomingSnapshot {
  private static final int MAX_QUEUED = OutgoingSnapshot.WINDOW;

  private final Env env;
  private final long from;
  private final StreamId id;
  private final SnapshotSink sink;
  private final Consumer<StreamFrame> reply;
  private final Consumer<StreamFrame.End> complete;

  /// Chunks and offers.
  private final ArrayDeque<StreamFrame> queue = new ArrayDeque<>();

  /// Parts behind a missing one, by sequence number.
  private final TreeMap<Long, StreamFrame> ahead = new TreeMap<>();

  /// The stream's last frame, from its arrival until the worker has handled it; otherwise null.
  private StreamFrame.@Nullable End end;

  /// The number of parts that the worker has added. It is the sequence number of the next one.
  private long takenIn;

  /// The part whose offer was refused, so that only its content helps, or -1 if there is none.
  private long wanted = -1;

  /// Whether a worker is adding a part or completing the state.
  private boolean working;

  /// Whether the completion of the state has started. No further part is accepted.
  private boolean sealed;

  /// Whether the stream is abandoned, or its state has been handed over.
  private boolean over;

  /// The ticks since the last frame of the sender.
  private long silentTicks;

  /// @param from the sending member
  /// @param complete receives the end of the stream after all parts are durable
  IncomingSnapshot(
      Env env,
      long from,
      StreamId id,
      SnapshotSink sink,
      Consumer<StreamFrame> reply,
      Consumer<StreamFrame.End> complete) {
    this.env = env;
    this.from = from;
    this.id = id;
    this.sink = sink;
    this.reply = reply;
    this.complete = complete;
  }

  boolean is(long sender, StreamId stream) {
    return from == sender && id.equals(stream);
  }

  long from() {
    return from;
  }

  boolean isRequested() {
    return id.isRequested();
  }

  /// The output of a complete stream. The caller becomes responsible for it.
  SnapshotSink takeSink() {
    over = true;
    return sink;
  }

  void chunk(StreamFrame.Chunk chunk) {
    part(chunk, chunk.sequence());
  }

  void offer(StreamFrame.Offer offer) {
    if (offer.sequence() == wanted && !over) {
      silentTicks = 0;
      report(State.WANTED);
    } else {
      part(offer, offer.sequence());
    }
  }

  private void part(StreamFrame part, long sequence) {
    if (over || sealed) {
      return;
    }
    silentTicks = 0;
    if (sequence < takenIn) {
      report(State.GOING_ON);
    } else if (sequence >= expected() && sequence < takenIn + MAX_QUEUED && end == null) {
      ahead.put(sequence, part);
      for (var next = ahead.remove(expected()); next != null; next = ahead.remove(expected())) {
        queue.add(next);
      }
      work();
      reportMissing();
    }
  }

  /// Reports the position again if the next part is missing: the sender then repeats it.
  private void reportMissing() {
    if (!ahead.isEmpty() && queue.isEmpty() && !working) {
      report(State.GOING_ON);
    }
  }

  /// Reports the position to a silent sender. Its last part or the reply to it may be lost, or the
  /// sender may have ended the stream.
  void remind() {
    if (!over && !sealed && !working) {
      report(wanted == takenIn ? State.WANTED : State.GOING_ON);
    }
  }

  private long expected() {
    return takenIn + queue.size() + (working ? 1 : 0);
  }

  void end(StreamFrame.End last) {
    if (over || sealed) {
      return;
    }
    silentTicks = 0;
    if (last.chunks() == expected()) {
      end = last;
      work();
    }
  }

  /// The number of ticks without a frame.
  long tick() {
    return ++silentTicks;
  }

  void abandon() {
    if (!over) {
      over = true;
      if (!working) {
        sink.abandon();
      }
    }
  }

  private void work() {
    if (working || over) {
      return;
    }
    var next = queue.poll();
    var last = end;
    if (next instanceof StreamFrame.Chunk(_, _, var bytes)) {
      wanted = -1;
      run(
          () -> {
            sink.add(bytes);
            return true;
          },
          this::added);
    } else if (next instanceof StreamFrame.Offer(_, _, var name, var digest)) {
      run(() -> sink.addOwn(name, digest), this::added);
    } else if (last != null && !sealed) {
      sealed = true;
      run(
          () -> {
            sink.seal();
            return true;
          },
          _ -> complete.accept(last));
    }
  }

  private void added(boolean had) {
    if (had) {
      takenIn++;
      report(State.GOING_ON);
      work();
      reportMissing();
    } else {
      // The sender repeats the parts behind the missing one.
      queue.clear();
      ahead.clear();
      end = null;
      wanted = takenIn;
      report(State.WANTED);
    }
  }

  private void run(BooleanSupplier job, Consumer<Boolean> then) {
    working = true;
    env.workers()
        .run(
            Workers.Lane.BACKGROUND,
            job::getAsBoolean,
            env.loop(),
            result -> {
              working = false;
              if (over) {
                sink.abandon();
              } else {
                then.accept(result);
              }
            });
  }

  private void report(State state) {
    reply.accept(new StreamFrame.Progress(id, takenIn, state));
  }
}
