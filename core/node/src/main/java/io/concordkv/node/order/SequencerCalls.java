package io.concordkv.node.order;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.order.SequencerFrames.Call;
import io.concordkv.node.order.SequencerFrames.Granted;
import io.concordkv.node.order.SequencerFrames.Refused;
import io.concordkv.node.order.SequencerFrames.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The calls of this member to the sequencer of one keyspace. On the loop.
///
/// One call is open at a time, and all requests that wait meanwhile share the next one. A call is
/// resent until it has a response. After an election timeout its requests fail, so that they do not
/// hold up the ends of transactions.
///
/// Invariant: a request gets its result from a call that began after it.
final class SequencerCalls {
  /// The way to the sequencer's group.
  interface Route {
    /// The member for an attempt without a better guess, or 0 if none is reachable.
    long guess(int attempt);

    void send(long member, Call call);
  }

  /// The shard of a request that wants only the table.
  static final long NO_SHARD = 0;

  private static final long RESEND_NANOS = 200_000_000;

  /// Limit of the hints that a call follows at once. Members may name each other.
  private static final int MAX_REDIRECTS = 2;

  private record Request(long shard, LongConsumer then) {}

  private static final class OpenCall {
    final Call call;
    final List<Request> requests;
    final long startNanos;

    /// The time at which it is sent again.
    long resendNanos;

    /// The number of times that it was sent without a hint.
    int guesses;

    /// The number of hints that it has followed.
    int redirects;

    OpenCall(Call call, List<Request> requests, long startNanos) {
      this.call = call;
      this.requests = requests;
      this.startNanos = startNanos;
    }
  }

  private final Env env;
  private final Route route;
  private final long resendNanos;
  private final long patienceNanos;
  private final RevisionTable table = new RevisionTable(0);

  /// The requests for the next call.
  private List<Request> waiting = new ArrayList<>();

  /// The call without a response, or null.
  private @Nullable OpenCall open;

  /// The number of the last call. It starts at a random value, so that no response to an earlier
  /// process matches.
  private long number;

  /// The member that has served the last call, or 0 if it failed.
  private long leader;

  SequencerCalls(Env env, NodeConfig config, Route route) {
    this.env = env;
    this.route = route;
    long roundTrips = 2 * config.leaders().maxRoundTrip().toNanos();
    resendNanos = RESEND_NANOS + roundTrips;
    patienceNanos = Math.max(config.electionTimeout().toNanos(), 2 * RESEND_NANOS) + 2 * roundTrips;
    number = new ByteReader(Bytes.wrap(env.entropy(8))).u64();
  }

  /// The newest table of this member.
  RevisionTable table() {
    return table;
  }

  /// Runs `then` later with a new revision for `shard`, or with the revision of a fresh [#table]
  /// for [#NO_SHARD]. It gets 0 if the call has failed.
  void request(long shard, LongConsumer then) {
    waiting.add(new Request(shard, then));
    if (open == null && waiting.size() == 1) {
      // The requests of one iteration share the call.
      env.loop().post(this::start);
    }
  }

  private void start() {
    if (open != null || waiting.isEmpty()) {
      return;
    }
    var counts = new TreeMap<Long, Long>();
    waiting.forEach(request -> counts.merge(request.shard, 1L, Long::sum));
    counts.remove(NO_SHARD);
    var started =
        new OpenCall(new Call(++number, table.revision(), counts), waiting, env.clock().nanos());
    open = started;
    waiting = new ArrayList<>();
    send(started, leader == 0 ? route.guess(started.guesses++) : leader);
  }

  private void send(OpenCall call, long member) {
    call.resendNanos = env.clock().nanos() + (member == 0 ? 0 : resendNanos);
    if (member != 0) {
      route.send(member, call.call);
    }
  }

  void receive(long from, Response response) {
    var call = open;
    if (call == null || call.call.number() != response.number()) {
      return;
    }
    switch (response) {
      case Refused(_, var hint) -> send(call, call.redirects++ < MAX_REDIRECTS ? hint : 0);
      case Granted(_, var first, var update) -> {
        leader = from;
        table.apply(update);
        open = null;
        start();
        deliver(call, first);
      }
    }
  }

  private void deliver(OpenCall call, long first) {
    var next = new TreeMap<Long, Long>();
    long revision = first;
    for (var each : call.call.counts().entrySet()) {
      next.put(each.getKey(), revision - 1);
      revision += each.getValue();
    }
    for (var request : call.requests) {
      request.then.accept(
          request.shard == NO_SHARD ? table.revision() : next.merge(request.shard, 1L, Long::sum));
    }
  }

  /// Resends the open call, or fails it.
  void sweep() {
    var call = open;
    long now = env.clock().nanos();
    if (call != null && now - call.startNanos >= patienceNanos) {
      env.reached("order/call-failed");
      leader = 0;
      open = null;
      start();
      call.requests.forEach(request -> request.then.accept(0));
    } else if (call != null && now - call.resendNanos >= 0) {
      send(call, route.guess(call.guesses++));
    }
  }

  boolean isIdle() {
    return open == null && waiting.isEmpty();
  }

  /// Fails all requests.
  void close() {
    var all = open == null ? new ArrayList<Request>() : new ArrayList<>(open.requests);
    all.addAll(waiting);
    open = null;
    waiting = new ArrayList<>();
    all.forEach(request -> request.then.accept(0));
  }
}
