package io.concordkv.client;

import io.concordkv.client.internal.connect.PrefixedPaths;
import io.concordkv.client.internal.failure.CallFailure;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.failure.FailureText;
import io.concordkv.client.internal.watch.SharedWatches;
import io.concordkv.client.internal.watch.WatchBuffer;
import io.concordkv.client.internal.watch.WatchConnection;
import io.concordkv.client.internal.watch.WatchHistory;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The state machine of a [Watcher], whose comment lists the states. It needs no reader and has no
/// thread: each event runs on the thread that reports it, under the lock of [WatchSessions].
final class WatchSession {
  /// Time without a message after which the member is checked.
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(3);

  /// Time limit of that check before another member is checked.
  private static final long PATIENCE_MILLIS = 1000;

  private final CallRouter calls;
  private final WatchCreateRequest request;
  private final WatchProgress progress;
  private final WatchBuffer buffer;
  private final WatchSessions lock;

  /// The session ends when the application has dropped this object.
  private final WeakReference<Watcher> reader;

  private final WatchHistory history;
  private @Nullable Stream stream;

  /// Whether the first response of the stream has arrived.
  private boolean greeted;

  /// Whether any member has responded to this watch.
  private boolean served;

  private boolean closed;
  private volatile boolean paused;
  volatile @Nullable ClientException interruption;

  /// As `interruption`, but also while the member has no leader. It ends with its first response.
  volatile @Nullable ClientException withoutLeader;

  /// Members with a role that excludes watches, such as learners.
  private final Set<MemberConnection> wrong = new HashSet<>();

  /// Identifies the user of the current connection. It is empty without a user.
  private String token = "";

  /// Number of connections in succession that ended because of their token.
  private int refusedTokens;

  /// Whether a search, a login or a comparison is pending.
  private boolean searching;

  /// The number of searches since the last message. Checks of a quiet stream count as one.
  private int fruitless;

  private long heardNanos;

  /// @param leaderKnown whether the member knew a leader when the call began
  private record Stream(MemberConnection member, WatchConnection call, boolean leaderKnown) {}

  WatchSession(
      CallRouter calls,
      WatchCreateRequest request,
      WatchProgress progress,
      WatchBuffer buffer,
      Watcher reader,
      WatchHistory history) {
    this.calls = calls;
    this.request = request;
    this.progress = progress;
    this.buffer = buffer;
    this.lock = calls.watches();
    this.reader = new WeakReference<>(reader);
    this.history = history;
  }

  /// Handles an event, and then searches for a member if the watch needs one.
  private void on(Runnable event) {
    synchronized (lock) {
      if (closed) {
        return;
      }
      try {
        event.run();
      } catch (RuntimeException failure) {
        end();
        buffer.fail(failure, true);
      }
      if (!closed && !paused && !searching && stream == null) {
        search();
      }
    }
  }

  /// Closes a watch without a client or a reader, and checks the member of a quiet one.
  void tick() {
    on(() -> {
      if (calls.closed()) {
        close(calls.closedClient());
      } else if (reader.refersTo(null)) {
        close();
      } else if (stream != null && !searching && System.nanoTime() - heardNanos >= QUIET_NANOS) {
        if (greeted && stream.member.hasJustPassedCheck()) {
          heardNanos = System.nanoTime();
          interrupt(null);
        } else {
          search();
        }
      }
    });
  }

  /// Ends a pause if the reader has caught up.
  void resume() {
    if (paused && buffer.hasRoom()) {
      on(() -> paused = false);
    }
  }

  void requestProgress() {
    on(() -> {
      if (stream != null) {
        stream.call.requestProgress();
      }
    });
  }

  private void interrupt(@Nullable ClientException why) {
    interruption = why;
    withoutLeader = why;
  }

  private void arrived(WatchConnection.Arrival arrival) {
    var current = stream;
    if (current == null || !current.call.equals(arrival.from())) {
      return;
    }
    if (arrival instanceof WatchConnection.Ended end) {
      stream = null;
      if (!served
          && PrefixedPaths.lacksKeyspaces(end.status().getStatus())
          && fruitless >= PrefixedPaths.MAX_REJECTIONS) {
        throw ClientException.Unreachable.of(Map.of(current.member, PrefixedPaths.NO_KEYSPACES));
      }
      ended(current.member, end.status());
    } else if (buffer.isFull()) {
      disconnect("the reader is too far behind");
      paused = true;
      // The reader may have caught up before it could see the pause.
      resume();
    } else if (arrival instanceof WatchConnection.Message got) {
      received(current, got);
    }
  }

  private void received(Stream from, WatchConnection.Message got) {
    from.call.requestMessage();
    heardNanos = System.nanoTime();
    var message = got.message();
    if (!greeted
        && !message.getCanceled()
        && !history.fits(from.call.history(), message.getHeader())) {
      compare(from.member);
      return;
    }
    if (!greeted && from.leaderKnown) {
      withoutLeader = null;
    }
    greeted = true;
    served = true;
    fruitless = 0;
    interruption = null;
    if (!message.getCanceled()) {
      history.note(from.call.history(), message);
    }
    if (progress.locate(got.cursor())) {
      disconnect("the watch continues with a cursor");
    } else {
      accept(message, got.cursor());
    }
  }

  /// Asks a member whose response does not fit the history for its latest state.
  private void compare(MemberConnection member) {
    disconnect("the member may have another history");
    withoutLeader = calls.rejected(Status.UNAVAILABLE, "the member lags, or has another history");
    searching = true;
    var limit =
        CallOptions.DEFAULT.withDeadlineAfter(
            calls.options().callTimeout().toNanos(), TimeUnit.NANOSECONDS);
    var read =
        WatchHistory.latest(
            member.call(KVGrpc.getRangeMethod(), limit, true, token), request.getKey());
    var _ =
        read.whenComplete((latest, why) -> {
          if (why != null) {
            calls.moveOnFrom(member);
          }
          on(() -> compared(read));
        });
  }

  private void compared(CompletableFuture<WatchHistory.Latest> read) {
    searching = false;
    try {
      if (!history.confirm(read.join())) {
        throw ClientException.Compacted.otherHistory();
      }
    } catch (CompletionException unanswered) {
      interrupt(rejected(unanswered));
    }
  }

  private void accept(WatchResponse message, List<WatchPosition> positions) {
    if (message.getCompactRevision() > 0) {
      throw new ClientException.Compacted(message);
    }
    if (message.getCanceled()) {
      if (renewsLogin(ErrorNames.ofCancelledWatch(message, refusedTokens == 0))) {
        disconnect("the watch needs another login");
        return;
      }
      throw rejected(
          Status.CANCELLED.withDescription(message.getCancelReason()).asRuntimeException());
    }
    refusedTokens = 0;
    var fresh = progress.advance(message, positions);
    buffer.add(fresh, progress.cursor());
  }

  /// Searches for a member, starting with the current one.
  private void search() {
    searching = true;
    var candidates = new ArrayList<>(calls.members());
    candidates.removeAll(wrong);
    var current = stream;
    if (current != null && candidates.remove(current.member)) {
      candidates.add(0, current.member);
    }
    if (candidates.isEmpty()) {
      // The endpoints have changed.
      wrong.clear();
      candidates.addAll(calls.members());
    }
    var search =
        current == null
            ? lock.search(candidates, CallAttempt.PATIENCE_MILLIS, fruitless)
            : lock.search(candidates, PATIENCE_MILLIS, 0);
    var _ = search.thenAccept(this::logIn);
    fruitless = current == null ? fruitless + 1 : 1;
  }

  /// Fetches the token for a new connection.
  private void logIn(MemberSearch.Result result) {
    if (result instanceof MemberSearch.Result.Found && calls.login().needed()) {
      var _ =
          calls
              .login()
              .token()
              .whenComplete((fetched, why) ->
                  on(why == null ? () -> searched(result, fetched) : () -> loginFailed(why)));
    } else {
      on(() -> searched(result, ""));
    }
  }

  private void loginFailed(Throwable why) {
    searching = false;
    heardNanos = System.nanoTime();
    if (why instanceof ClientException.Rejected refused && !refused.isTemporary()) {
      throw refused;
    }
    interrupt(why instanceof ClientException known ? known : interruption);
  }

  private void searched(MemberSearch.Result result, String fetched) {
    searching = false;
    token = fetched;
    heardNanos = System.nanoTime();
    var current = stream;
    if (paused) {
      return;
    }
    if (result instanceof MemberSearch.Result.Found found) {
      var member = found.member();
      if (current == null || current.member != member) {
        connect(member, true);
      } else if (greeted) {
        interrupt(null);
      }
    } else if (result instanceof MemberSearch.Result.Nobody nobody) {
      foundNobody(nobody.failures());
    }
  }

  /// Reading history needs no leader, and an election may be in progress.
  private void foundNobody(Map<MemberConnection, Status> failures) {
    for (var each : failures.entrySet()) {
      if (MemberConnection.saysNoLeader(each.getValue())) {
        withoutLeader = rejected(each.getValue().asRuntimeException());
        if (stream == null) {
          connect(each.getKey(), false);
        }
        return;
      }
    }
    var unreachable = ClientException.Unreachable.of(failures);
    // Waiting does not help a new watch whose endpoints are all wrong.
    if (!served
        && !failures.isEmpty()
        && failures.values().stream().allMatch(PrefixedPaths::lacksKeyspaces)) {
      throw unreachable;
    }
    interrupt(unreachable);
  }

  private void connect(MemberConnection member, boolean leaderKnown) {
    disconnect("the watch continues at another member");
    // The search has shown whether the keyspace is sharded.
    var fresh =
        progress.connect(
            member.watches(lock), token, calls.shards().sharded(), each -> on(() -> arrived(each)));
    if (!(progress.overShards() && interruption instanceof ClientException.Rejected)) {
      interruption = null;
    }
    greeted = false;
    stream = new Stream(member, fresh, leaderKnown);
  }

  private void disconnect(String reason) {
    var current = stream;
    stream = null;
    if (current != null) {
      current.call.cancel(reason);
    }
  }

  private void ended(MemberConnection member, StatusRuntimeException status) {
    if (SharedWatches.isResumption(status.getStatus())) {
      return;
    }
    var failure = CallFailure.of(status);
    withoutLeader = rejected(status);
    switch (failure.code()) {
      case OK, UNAVAILABLE, UNKNOWN, INTERNAL, CANCELLED -> {
        calls.moveOnFrom(member);
        if (failure.named() && progress.overShards() && !failure.name().equals("STOPPED")) {
          interruption = withoutLeader; // it names a shard that no member serves
        }
      }
      case OUT_OF_RANGE -> {
        // Only a watch over shards ends in this way.
        if (progress.fallBack()) {
          return;
        }
        throw new ClientException.Compacted(
            FailureText.of(status.getStatus()),
            failure.name().isEmpty() ? "COMPACTED" : failure.name());
      }
      default -> {
        if (renewsLogin(failure.name())) {
          return;
        }
        if (failure.wrongMember()) {
          wrong.add(member);
        }
        if (!failure.wrongMember() || wrong.containsAll(calls.members())) {
          paused = true;
          buffer.fail(rejected(status), false);
        }
      }
    }
  }

  private boolean renewsLogin(String error) {
    boolean renews = refusedTokens < LoginToken.MAX_LOGINS && calls.login().renews(token, error);
    refusedTokens += renews ? 1 : 0;
    return renews;
  }

  private ClientException rejected(Throwable failure) {
    return ClientException.Rejected.of(
        failure, stream == null ? calls.preferred() : stream.member.endpoint());
  }

  void close() {
    close(calls.rejected(Status.CANCELLED, "the watcher is closed"));
  }

  /// Ends the watch, and drops its unread messages.
  void close(ClientException why) {
    synchronized (lock) {
      end();
      buffer.close(why);
    }
  }

  private void end() {
    closed = true;
    disconnect("closed");
    lock.remove(this);
  }
}
