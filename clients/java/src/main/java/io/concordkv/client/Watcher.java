package io.concordkv.client;

import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.client.internal.watch.WatchBuffer;
import io.concordkv.client.internal.watch.WatchHistory;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.WatchPosition;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A watch with a single reader thread. When its member disconnects, stops responding or loses its
/// leader, the watch resumes on another member, also while its reader is busy. Every event is
/// delivered exactly once.
///
/// The watches of a client share a stream. Each buffers about 4 MiB of unread events; beyond that,
/// it pauses, and resumes from the history when its reader has caught up. A watcher that becomes
/// unreachable is closed.
///
/// A watch is in one of six states:
///
/// - *Searching* for a member, and logging in. It starts here. The next state is *opening*, or
///   *closed* if the login is rejected. If no member is reachable, it searches again after a pause.
/// - *Opening*: it has sent its request. If the first response fits the history that the watch has
///   seen, the next state is *serving*, and otherwise *comparing*.
/// - *Comparing*: a mismatch can mean a restore or just a lagging member, so a linearizable read
///   decides. The next state is *closed* after a restore, and otherwise *searching*.
/// - *Serving*: responses advance the position and fill the buffer.
/// - *Paused*, without a connection. The next state is *searching* when the reader has left at most
///   2 MiB unread, and has called again after a rejection.
/// - *Closed*. After a failure, the reader first gets the unread events.
///
/// *Opening* and *serving* also change to:
///
/// - *searching* if the connection ends, the token is rejected, or a revision becomes a cursor;
/// - *opening* at another member, if the current one fails its check after 3 s of silence;
/// - *paused* if a response meets a full buffer, or a member rejects the call;
/// - *closed* if the next revision is compacted, or the member cancels the watch.
///
/// Closing the watcher or its client leads from each state to *closed*.
public final class Watcher implements AutoCloseable {
  private final WatchBuffer buffer;
  private final WatchSession session;
  private final WatchHistory history = new WatchHistory();

  /// @param start the position in each shard of a sharded keyspace, or an empty list if `request`
  ///   has the start
  /// @param reached a point that the keyspace must have reached, or null
  Watcher(
      CallRouter calls,
      WatchCreateRequest request,
      List<WatchPosition> start,
      CursorText.@Nullable Revision reached) {
    if (reached != null) {
      history.expect(reached);
    }
    var progress = new WatchProgress(request, start);
    buffer = new WatchBuffer(progress.cursor());
    session = new WatchSession(calls, request, progress, buffer, this, history);
    calls.watches().add(session);
  }

  /// Waits for the first response of a member, which has no events. Returns whether it has arrived.
  /// A failure closes the watch.
  boolean awaitMember(Duration timeout) {
    try {
      return buffer.awaitRegistration(timeout.toNanos());
    } catch (ClientException failure) {
      session.close(failure);
      throw failure;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /// Returns the next message with events, or a progress notification if requested. Waits without a
  /// limit, even if no member is reachable: [#interruption] reports this state.
  ///
  /// @throws ClientException.Compacted if the next revision has been compacted, or the keyspace has
  ///   another history
  /// @throws ClientException.Rejected if the server refuses or ends the watch, or this watcher is
  ///   closed
  public WatchResponse next() throws InterruptedException {
    while (true) {
      var message = poll(Duration.ofDays(1));
      if (message != null) {
        return message;
      }
    }
  }

  /// Returns the [next message][#next], or null if none arrives within `timeout`.
  public @Nullable WatchResponse poll(Duration timeout) throws InterruptedException {
    try {
      session.resume();
      var message = buffer.poll(timeout.toNanos());
      session.resume();
      return message;
    } finally {
      // The session would close a watcher that is collected during the wait.
      Reference.reachabilityFence(this);
    }
  }

  /// Internal; it may change in any release. Runs `task` once on a thread of the client, when
  /// [#poll] has work. With it, a reader needs no thread. Only the reader may call this.
  public void whenDue(Runnable task) {
    buffer.whenDue(task);
  }

  /// Returns the first revision that is not completely delivered. It is 0 until a member has
  /// registered a watch that starts with the next change, and in a sharded keyspace, unless the
  /// watch has started at a revision and is in one shard. Only the reader may call this.
  public long revision() {
    return buffer.cursor().revision();
  }

  /// Returns the position in each shard of a sharded keyspace, after the last message.
  /// [WatchClient#resume] continues there, also in another process. Empty in other keyspaces. Only
  /// the reader may call this.
  public List<WatchPosition> cursor() {
    return buffer.cursor().shards();
  }

  /// Returns the position after the last message as text, for storing it. Any client can resume the
  /// watch there, with the same range. Only the reader may call this.
  ///
  /// @throws IllegalStateException if no member has registered the watch yet
  public String cursorText() {
    var cursor = buffer.cursor();
    if (!cursor.known()) {
      throw new IllegalStateException("no member has registered the watch yet");
    }
    return CursorText.of(
        cursor.shards(), new CursorText.Revision(cursor.revision() - 1, history.id()));
  }

  /// Asks for a progress notification, which [#poll] returns if the watch requests them. It arrives
  /// after all earlier events. In a sharded keyspace, notifications come without a request. A
  /// member that is not up to date, or a lost connection, drops the request: repeat it. Only the
  /// reader may call this.
  public void requestProgress() {
    session.requestProgress();
  }

  /// Returns the reason why no member currently serves this watch. It is empty during normal
  /// operation. The watch resumes automatically.
  public Optional<ClientException> interruption() {
    return Optional.ofNullable(session.interruption);
  }

  /// The reason why new changes may not arrive, or null if a member with a leader serves the watch.
  @Nullable ClientException withoutLeader() {
    return session.withoutLeader;
  }

  /// Cancels the watch and wakes a waiting reader. Any thread may call it.
  @Override
  public void close() {
    session.close();
  }
}
