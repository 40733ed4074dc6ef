package io.concordkv.node.order;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Timer;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.transport.Frame;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Confirms the reads of one replica of an ordered shard. On the loop.
///
/// A read fetches the table of the sequencer, and waits until the replica has reached the last
/// revision of its shard. The replica then has all commands up to the revision of the table.
///
/// The command with that last revision may be lost. So a read that has waited for 20 ms asks the
/// leader for an empty entry with a higher one.
public final class ShardHorizon implements ShardComponent, LinearizableReads.Confirmation {
  private static final Duration TICK = Duration.ofMillis(20);

  /// The time between two requests to the leader, since any may be lost.
  private static final long REPEAT_NANOS = 100_000_000;

  /// @param last the revision that the replica must reach
  /// @param revision that of the table
  private record Waiting(long last, long revision, long startNanos, LongConsumer then) {}

  private final ShardContext shard;
  private final RevisionOrder order;
  private final int keyspace;

  /// The reads with a table, the oldest first.
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);

  /// The timer of the next tick, or null while no read waits.
  private @Nullable Timer timer;

  /// The revision and the time of the last request to the leader.
  private long askedRevision;

  private long askedNanos;

  /// Whether the task that releases the reads is posted.
  private boolean posted;

  private boolean closed;

  public ShardHorizon(ShardContext shard, RevisionOrder order, int keyspace) {
    this.shard = shard;
    this.order = order;
    this.keyspace = keyspace;
    shard.state().observeRevision(this::revisionRose);
  }

  @Override
  public void request(LongConsumer then) {
    order.fetch(
        keyspace,
        table -> {
          if (table == null || closed) {
            then.accept(0);
            return;
          }
          long now = shard.env().clock().nanos();
          waiting.add(new Waiting(table.last(shard.group()), table.revision(), now, then));
          release();
          startTimer();
        });
  }

  /// Reads must not run within the application of a batch.
  private void revisionRose() {
    if (!posted && isFirstReached()) {
      posted = true;
      shard
          .env()
          .loop()
          .post(() -> {
            posted = false;
            release();
          });
    }
  }

  private boolean isFirstReached() {
    var store = shard.state().store();
    return !waiting.isEmpty() && !store.reloading() && store.revision() >= waiting.getFirst().last;
  }

  private void release() {
    while (isFirstReached()) {
      var first = waiting.remove();
      shard.state().extendHorizon(first.revision);
      first.then.accept(first.revision);
    }
  }

  private void startTimer() {
    if (timer == null && !waiting.isEmpty()) {
      timer = shard.env().loop().after(TICK, this::tick);
    }
  }

  private void tick() {
    timer = null;
    long now = shard.env().clock().nanos();
    long patience = shard.config().electionTimeout().toNanos();
    while (!waiting.isEmpty() && now - waiting.getFirst().startNanos >= patience) {
      waiting.remove().then.accept(0);
    }
    var first = waiting.peek();
    if (first != null
        && now - first.startNanos >= TICK.toNanos()
        && (first.last != askedRevision || now - askedNanos >= REPEAT_NANOS)) {
      askedRevision = first.last;
      askedNanos = now;
      askLeader(first.last);
    }
    startTimer();
  }

  private void askLeader(long revision) {
    long leader = shard.replica().status().leader();
    if (leader == shard.self()) {
      advance(revision);
    } else if (leader != 0) {
      var payload = new ByteWriter().varint(revision).finish();
      shard.transport().send(leader, FrameKind.ADVANCE.frame(shard.group(), payload));
    }
  }

  private void advance(long revision) {
    shard.env().reached("order/advance-asked");
    shard.writes().proposals().advance(shard.group(), revision);
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.ADVANCE);
  }

  @Override
  public void receive(long from, Frame frame) {
    advance(new ByteReader(frame.payload()).varint());
  }

  @Override
  public void stop() {
    closed = true;
    while (!waiting.isEmpty()) {
      waiting.remove().then.accept(0);
    }
  }
}
