package io.concordkv.edge.call;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// All open streams. Streams that require a leader end after [#LEADERLESS_TICKS] ticks without one.
/// Endless streams end when the server stops.
public final class OpenStreams {
  /// Consecutive ticks without a leader after which streams end. A tick is one election timeout.
  private static final int LEADERLESS_TICKS = 3;

  /// A stream that any thread can end. Ending it twice has no effect.
  public interface Stream {
    boolean needsLeader();

    /// Whether the stream stays open until it is ended from outside.
    default boolean endless() {
      return true;
    }

    /// Whether the stream continues when the replica of its keyspace leaves this member.
    default boolean followsMoves() {
      return false;
    }

    void end(Status why);

    /// Ends the stream because its services stop. It may take a moment to send the positions from
    /// which its client resumes, but sends no further data.
    default void stop() {
      end(ErrorStatuses.of(ErrorCode.STOPPED));
    }
  }

  private final LeaderRule leaderRule;
  private final Set<Stream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  /// Has the streams that follow a move, after [#stopForMove].
  private volatile @Nullable OpenStreams successor;

  /// The consecutive ticks without a leader.
  private int leaderlessTicks;

  public OpenStreams(LeaderRule leaderRule) {
    this.leaderRule = leaderRule;
  }

  public void add(Stream stream) {
    streams.add(stream);
    if (stopped && stream.endless()) {
      release(stream);
    } else if (stream.needsLeader() && !leaderRule.hasLeader()) {
      stream.end(ErrorStatuses.of(ErrorCode.NO_LEADER));
    }
  }

  public int size() {
    return streams.size();
  }

  public void remove(Stream stream) {
    streams.remove(stream);
    var next = successor;
    if (next != null) {
      next.remove(stream);
    }
  }

  /// Call it once per election timeout, always on the same thread.
  public void tick() {
    leaderlessTicks = leaderRule.hasLeader() ? 0 : leaderlessTicks + 1;
    if (leaderlessTicks < LEADERLESS_TICKS) {
      return;
    }
    for (var stream : streams) {
      if (stream.needsLeader()) {
        stream.end(ErrorStatuses.of(ErrorCode.NO_LEADER));
      }
    }
  }

  public void stop() {
    stopped = true;
    for (var stream : streams) {
      if (stream.endless()) {
        release(stream);
      }
    }
  }

  /// Ends the streams, except those that follow moves. These stay open until `next` stops.
  public void stopForMove(OpenStreams next) {
    successor = next;
    stop();
  }

  public boolean isStopped() {
    return stopped;
  }

  private void release(Stream stream) {
    var next = successor;
    if (next == null || !stream.followsMoves()) {
      stream.stop();
      return;
    }
    next.add(stream);
    // The stream may have ended meanwhile.
    if (!streams.contains(stream)) {
      next.remove(stream);
    }
  }
}
