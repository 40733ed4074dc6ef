package io.concordkv.client;

import io.concordkv.client.failure.FailureText;
import io.concordkv.client.watch.ShardCursor;
import io.concordkv.client.watch.WatchPosition;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchProgressRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A watch with a single reader thread. When its member closes the connection, stops answering or
/// loses its leader, the watch continues at another member. Every event is delivered exactly once.
///
/// Memory is bounded: the client requests at most [#WINDOW] messages ahead of the reader.
public final class Watcher implements AutoCloseable {
  private static final int WINDOW = 16;

  /// Pause between two connections without a message.
  private static final long PAUSE_MILLIS = 100;

  /// Time without a message after which the member is checked.
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(3);

  /// Time limit of that check before another member is checked.
  private static final long PATIENCE_MILLIS = 1000;

  /// Time limit of the search for a member with a leader. After it, a member without one suffices.
  private static final long SEARCH_MILLIS = 2000;

  private final CallRouter calls;
  private final WatchCreateRequest request;
  private final WatchPosition position;

  /// The position in a sharded keyspace, instead of the other one.
  private final ShardCursor cursor;

  /// Whether the watch uses the cursor.
  private boolean overShards;

  private final LinkedBlockingQueue<Item> items = new LinkedBlockingQueue<>();
  private volatile @Nullable Stream<?, ?> stream;
  private volatile boolean closed;
  private volatile @Nullable ClientException interruption;

  /// Members with a role that excludes watches, such as learners.
  private final Set<MemberConnection> wrong = new HashSet<>();

  /// Identifies the user of the present connection; empty: none.
  private String token = "";

  /// Number of connections in succession that ended because of their token.
  private int refusedTokens;

  private boolean searching;
  private boolean fruitless;
  private long heardNanos;

  /// @param start the position in each shard of a sharded keyspace; empty: `request` has the start
  Watcher(
      CallRouter calls,
      WatchCreateRequest request,
      List<io.concordkv.proto.v1.WatchPosition> start) {
    this.calls = calls;
    this.request = request;
    this.position = new WatchPosition(request.getStartRevision());
    this.cursor = new ShardCursor(start);
    this.overShards = cursor.known();
  }

  /// Waits until a member has registered the watch, at most for `timeout`. A watch that starts with
  /// the next change would otherwise miss earlier changes.
  void begin(Duration timeout) throws InterruptedException {
    var end = System.nanoTime() + timeout.toNanos();
    while (!position.known() && !cursor.known() && System.nanoTime() - end < 0) {
      var item = item(end);
      if (item != null) {
        // There are no events until the revision is known.
        take(item);
      }
    }
  }

  /// Returns the next message with events, or a progress notification if requested. Waits without a
  /// limit, even if no member is reachable: [#interruption] reports this state.
  ///
  /// @throws ClientException.Compacted if the next revision has been compacted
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

  /// As [#next], but returns null after `timeout`.
  public @Nullable WatchResponse poll(Duration timeout) throws InterruptedException {
    var end = System.nanoTime() + timeout.toNanos();
    while (true) {
      var item = item(end);
      if (item != null) {
        var message = take(item);
        if (message != null) {
          return message;
        }
      } else if (end - System.nanoTime() <= 0) {
        return null;
      }
    }
  }

  /// Returns the next item, or null at `end` or when a check of the member is due.
  private @Nullable Item item(long end) throws InterruptedException {
    if (closed) {
      throw rejected(Status.CANCELLED.withDescription("the watcher is closed"));
    }
    if (calls.closed()) {
      throw CallRouter.closedClient(calls.members().get(0).endpoint());
    }
    if (!searching && (stream == null || System.nanoTime() - heardNanos >= QUIET_NANOS)) {
      search();
    }
    long waitNanos = end - System.nanoTime();
    if (!searching) {
      waitNanos = Math.min(waitNanos, heardNanos + QUIET_NANOS - System.nanoTime());
    }
    return items.poll(waitNanos, TimeUnit.NANOSECONDS);
  }

  /// Returns the first revision that is not completely delivered. It is 0 until a member has
  /// registered a watch that starts with the next change, and always in a sharded keyspace. Only
  /// the reader may call this.
  public long revision() {
    return position.revision();
  }

  /// Returns the position in each shard of a sharded keyspace, after the last message.
  /// [WatchClient#resume] continues there, also in another process. Empty in other keyspaces. Only
  /// the reader may call this.
  public List<io.concordkv.proto.v1.WatchPosition> cursor() {
    return cursor.positions();
  }

  /// Asks for a progress notification, which [#poll] returns if the watch requests them. It arrives
  /// after all earlier events. In a sharded keyspace, notifications come without a request. A
  /// member that is not up to date, or a lost connection, drops the request: repeat it. Only the
  /// reader may call this.
  public void requestProgress() {
    var current = stream;
    if (current != null) {
      current.progress.run();
    }
  }

  /// Returns the reason why no member currently serves this watch. It is empty during normal
  /// operation and before the first call of [#next]. The watch resumes automatically.
  public Optional<ClientException> interruption() {
    return Optional.ofNullable(interruption);
  }

  private @Nullable WatchResponse take(Item item) {
    if (item instanceof Searched search) {
      searched(search.result(), search.token());
    } else if (item instanceof LoginFailed failed) {
      loginFailed(failed.why());
    } else if (item instanceof Message received && received.from() == stream) {
      received.from().call.request(1);
      heardNanos = System.nanoTime();
      fruitless = false;
      return received.message().get();
    } else if (item instanceof Ended end && end.from() == stream) {
      stream = null;
      ended(end.from().member, end.status());
    }
    return null;
  }

  private @Nullable WatchResponse accept(WatchResponse message) {
    if (message.getCompactRevision() > 0) {
      close();
      throw new ClientException.Compacted(message.getCompactRevision());
    }
    if (message.getCanceled()) {
      if (refusedTokens < LoginToken.MAX_LOGINS
          && calls.login().renews(token, message.getCancelReason())) {
        refusedTokens++;
        disconnect();
        return null;
      }
      close();
      throw rejected(Status.CANCELLED.withDescription(message.getCancelReason()));
    }
    refusedTokens = 0;
    var fresh = position.advance(message);
    return fresh == null || (fresh.getEventsCount() == 0 && !request.getProgressNotify())
        ? null
        : fresh;
  }

  /// Accepts a message about one shard.
  private @Nullable WatchResponse accept(WatchRangeResponse message) {
    refusedTokens = 0;
    cursor.advance(message.getCursorList());
    var events =
        message.getEventsList().stream()
            .filter(event ->
                !request
                    .getFiltersList()
                    .contains(
                        event.getType() == Event.EventType.PUT
                            ? WatchCreateRequest.FilterType.NOPUT
                            : WatchCreateRequest.FilterType.NODELETE))
            .toList();
    return events.isEmpty() && !request.getProgressNotify()
        ? null
        : WatchResponse.newBuilder().addAllEvents(events).build();
  }

  /// Searches for a member, starting with the current one.
  private void search() {
    searching = true;
    var candidates = new ArrayList<>(calls.members());
    candidates.removeAll(wrong);
    var current = stream;
    if (current != null) {
      candidates.remove(current.member);
      candidates.add(0, current.member);
    }
    var search =
        new MemberSearch(
            calls,
            candidates,
            true,
            current == null ? CallAttempt.PATIENCE_MILLIS : PATIENCE_MILLIS,
            Deadline.after(SEARCH_MILLIS, TimeUnit.MILLISECONDS));
    calls.later(
        fruitless ? PAUSE_MILLIS : 0,
        () -> {
          var unused = search.start().thenAccept(this::logIn);
        });
    fruitless = true;
  }

  /// Fetches the token for a new connection.
  private void logIn(MemberSearch.Result result) {
    if (result instanceof MemberSearch.Result.Found && calls.login().needed()) {
      var unused =
          calls
              .login()
              .token()
              .whenComplete((fetched, why) ->
                  items.add(why == null ? new Searched(result, fetched) : new LoginFailed(why)));
    } else {
      items.add(new Searched(result, ""));
    }
  }

  private void loginFailed(Throwable why) {
    searching = false;
    heardNanos = System.nanoTime();
    if (why instanceof ClientException.Rejected refused) {
      close();
      throw refused;
    }
    interruption = why instanceof ClientException known ? known : interruption;
  }

  private void searched(MemberSearch.Result result, String fetched) {
    searching = false;
    token = fetched;
    heardNanos = System.nanoTime();
    var current = stream;
    if (result instanceof MemberSearch.Result.Found found) {
      var member = found.member();
      if (current == null || current.member != member) {
        connect(member);
      }
    } else if (result instanceof MemberSearch.Result.Nobody nobody && current == null) {
      connectWithoutLeader(nobody.failures());
    }
  }

  /// Reading history needs no leader, and an election may be in progress.
  private void connectWithoutLeader(Map<MemberConnection, Status> failures) {
    for (var each : failures.entrySet()) {
      if (MemberConnection.saysNoLeader(each.getValue())) {
        connect(each.getKey());
        return;
      }
    }
    interruption = ClientException.Unreachable.of(failures);
  }

  private void connect(MemberConnection member) {
    var before = stream;
    if (before != null) {
      before.call.cancel("the watch goes on at another member", null);
    }
    // The search has shown whether the keyspace is sharded. A start revision is that of one shard.
    overShards |= calls.shards().sharded() && !position.known();
    var fresh = overShards ? watchShards(member) : watchKeyspace(member);
    interruption = null;
    stream = fresh;
    if (closed) {
      // The thread that closed the watcher in the meantime did not see this connection.
      fresh.call.cancel("closed", null);
    }
  }

  private Stream<?, ?> watchKeyspace(MemberConnection member) {
    var call = member.call(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT, false, token);
    var progress =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();
    var fresh = new Stream<>(member, call, this::accept, () -> call.sendMessage(progress));
    fresh.start(WatchRequest.newBuilder().setCreateRequest(position.resume(request)).build());
    return fresh;
  }

  private Stream<?, ?> watchShards(MemberConnection member) {
    var call = member.call(StoreGrpc.getWatchMethod(), CallOptions.DEFAULT, false, token);
    var fresh =
        new Stream<WatchRangeRequest, WatchRangeResponse>(member, call, this::accept, () -> {});
    fresh.start(
        cursor.resume(
            WatchRangeRequest.newBuilder()
                .setRange(
                    KeyRange.newBuilder()
                        .setKey(request.getKey())
                        .setRangeEnd(request.getRangeEnd()))
                .setPrevKv(request.getPrevKv())
                .build()));
    call.halfClose();
    return fresh;
  }

  private void disconnect() {
    var current = stream;
    stream = null;
    if (current != null) {
      current.call.cancel("the watch needs another login", null);
    }
  }

  private void ended(MemberConnection member, Status status) {
    if (closed) {
      return;
    }
    switch (status.getCode()) {
      case OK, UNAVAILABLE, UNKNOWN, INTERNAL, CANCELLED -> calls.moveOnFrom(member);
      case OUT_OF_RANGE -> {
        // Only a watch over shards ends in this way.
        close();
        throw new ClientException.Compacted(0);
      }
      default -> {
        if (refusedTokens < LoginToken.MAX_LOGINS
            && calls.login().renews(token, status.getDescription())) {
          refusedTokens++;
          return;
        }
        if (!CallAttempt.saysWrongMember(status)) {
          throw rejected(status);
        }
        wrong.add(member);
        if (wrong.containsAll(calls.members())) {
          throw rejected(status);
        }
      }
    }
  }

  private ClientException rejected(Status status) {
    var current = stream;
    return new ClientException.Rejected(
        status.getCode(),
        FailureText.of(status),
        current == null ? calls.members().get(0).endpoint() : current.member.endpoint(),
        status.asRuntimeException());
  }

  /// Any thread may call this. It wakes a waiting reader.
  @Override
  public void close() {
    closed = true;
    var current = stream;
    if (current != null) {
      current.call.cancel("closed", null);
    }
    items.add(new Closed());
  }

  private sealed interface Item {}

  private record Closed() implements Item {}

  private record Searched(MemberSearch.Result result, String token) implements Item {}

  private record LoginFailed(Throwable why) implements Item {}

  /// @param message returns the new part of the message; null if it has none
  private record Message(Stream<?, ?> from, Supplier<@Nullable WatchResponse> message)
      implements Item {}

  private record Ended(Stream<?, ?> from, Status status) implements Item {}

  /// The connection to a member.
  private final class Stream<Q, A> extends ClientCall.Listener<A> {
    final MemberConnection member;
    final ClientCall<Q, A> call;

    /// Asks for a progress notification.
    final Runnable progress;

    private final Function<A, @Nullable WatchResponse> accept;

    Stream(
        MemberConnection member,
        ClientCall<Q, A> call,
        Function<A, @Nullable WatchResponse> accept,
        Runnable progress) {
      this.member = member;
      this.call = call;
      this.accept = accept;
      this.progress = progress;
    }

    void start(Q first) {
      call.start(this, new Metadata());
      call.request(WINDOW);
      call.sendMessage(first);
    }

    @Override
    public void onMessage(A message) {
      items.add(new Message(this, () -> accept.apply(message)));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      items.add(new Ended(this, status));
    }
  }
}
