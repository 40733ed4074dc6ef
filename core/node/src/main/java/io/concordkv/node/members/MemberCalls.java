package io.concordkv.node.members;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Carries small calls between the servers of members in frames, which costs less than a gRPC call.
/// Requests and responses are opaque here. The format is docs/formats/node-frames.md. Internal.
///
/// A request is sent once, and a frame arrives at most once, so no call runs twice. Any frame can
/// be lost. So the caller asks about a call each second, and both sides give up after a silence:
///
/// | event | at the caller | at the server |
/// |---|---|---|
/// | the server responds | [Outcome.Response] | the call ends |
/// | the server is stopping, or does not know the caller | [Outcome.Declined] | nothing has run |
/// | the server does not know the call | [Outcome.Lost] | |
/// | no connection, or 13 s of silence | [Outcome.Lost] | it is cancelled after the silence |
///
/// Methods run on the loop, unless they allow any thread.
public final class MemberCalls implements NodeComponent {
  /// Limit of the open calls to one member, in bytes. They share a queue with the log's entries.
  static final int WINDOW_BYTES = 4 << 20;

  private static final int MIN_CALL_BYTES = 4 << 10;
  private static final long QUERY_NANOS = Duration.ofSeconds(1).toNanos();

  /// As long as the pings of a gRPC connection take to find a dead member.
  private static final long SILENCE_NANOS = Duration.ofSeconds(13).toNanos();

  /// Time for which a member that has declined gets no calls.
  private static final long PAUSE_NANOS = Duration.ofSeconds(5).toNanos();

  private static final int REQUEST = 0;
  private static final int RESPONSE = 1;
  private static final int DECLINED = 2;
  private static final int QUERY = 3;
  private static final int RUNNING = 4;
  private static final int UNKNOWN = 5;
  private static final int CANCEL = 6;
  private static final int STOPPING = 7;

  /// The end of a call at its caller.
  public sealed interface Outcome {
    record Response(Bytes payload) implements Outcome {}

    /// The request has not run and never will, so the caller may send it another way.
    record Declined() implements Outcome {}

    /// The request may have run.
    record Lost() implements Outcome {}
  }

  /// Runs the calls of other members.
  public interface Server {
    /// Starts a call, and returns the task that cancels it. It must not block.
    ///
    /// @param respond any thread may call it, at most once
    Runnable start(Bytes request, Consumer<Bytes> respond);
  }

  private record CallId(long member, long number) {}

  private static final class SentCall {
    final int bytes;
    final Consumer<Outcome> done;

    /// The id of the call, or null until it is sent.
    @Nullable CallId id;

    /// The time of the request, or of the last question about it.
    long askedNanos;

    /// The time at which the other member last gave a sign of this call, or at which it began.
    long heardNanos;

    SentCall(int bytes, Consumer<Outcome> done) {
      this.bytes = bytes;
      this.done = done;
    }
  }

  private static final class ServedCall {
    Runnable cancel = () -> {};

    /// The time at which the other member last gave a sign of this call, or at which it began.
    long heardNanos;
  }

  private static final class Peer {
    /// The size of the open requests to this member.
    int openBytes;

    /// The time until which no call is sent, because the member has declined one.
    long resumeNanos;

    Peer(long resumeNanos) {
      this.resumeNanos = resumeNanos;
    }
  }

  private final Env env;
  private final Transport transport;
  private final Supplier<List<Member>> members;
  private final LongPredicate trusted;
  private final Map<CallId, SentCall> sent = new LinkedHashMap<>();
  private final Map<CallId, ServedCall> served = new LinkedHashMap<>();
  private final Map<Long, Peer> peers = new HashMap<>();

  /// Gets `enabled` at each change.
  private Consumer<Boolean> observer = _ -> {};

  /// Whether calls may travel in frames.
  private boolean enabled;

  /// Serves the calls of other members, or null before the start and after a drain.
  private @Nullable Server server;

  /// The task that waits for the end of the served calls, or null.
  private @Nullable Runnable drained;

  /// The number of the last sent call, or 0 before the first one, which gets a random number.
  private long number;

  /// @param trusted whether a member may call this one
  public MemberCalls(
      Env env, Transport transport, Supplier<List<Member>> members, LongPredicate trusted) {

    this.members = members;
    this.env = env;
    this.transport = transport;
    this.trusted = trusted;
  }

  /// Tells `listener` whether calls can be sent, at each sweep. Any thread may call it.
  public void observeEnabled(Consumer<Boolean> listener) {
    env.loop().post(() -> observer = listener);
  }

  /// Starts to serve calls. Any thread may call it.
  public void serve(Server handler) {
    env.loop().post(() -> server = handler);
  }

  /// Declines further calls, and runs `then` when no call is open. Any thread may call it.
  ///
  /// The other members are told, so that none sends a request while the connections close.
  public void drain(Runnable then) {
    env.loop()
        .post(() -> {
          server = null;
          drained = then;
          if (enabled) {
            members
                .get()
                .forEach(member -> send(new CallId(member.id(), 0), STOPPING, Bytes.EMPTY));
          }
          reportDrained();
        });
  }

  private void reportDrained() {
    var then = drained;
    if (then != null && served.isEmpty()) {
      drained = null;
      then.run();
    }
  }

  /// Sends a request, and returns the task that cancels the call. Any thread may call both.
  ///
  /// @param responseBytes the expected maximum size of the response
  /// @param done runs once on the loop, unless the call is cancelled before
  public Runnable call(long member, Bytes request, int responseBytes, Consumer<Outcome> done) {
    var call = new SentCall(Math.max(MIN_CALL_BYTES, request.length() + responseBytes), done);
    env.loop().post(() -> start(member, request, call));
    return () -> env.loop().post(() -> cancel(call));
  }

  private void start(long member, Bytes request, SentCall call) {
    var peer = peer(member);
    long now = env.clock().nanos();
    if (!enabled
        || now - peer.resumeNanos < 0
        || peer.openBytes + call.bytes > WINDOW_BYTES
        || !transport.connected(member)) {
      call.done.accept(new Outcome.Declined());
      return;
    }
    // Each process counts from a random number, so a late response never matches after a restart.
    number = number == 0 ? env.random("member calls").nextLong() : number + 1;
    var id = new CallId(member, number);
    call.id = id;
    call.askedNanos = now;
    call.heardNanos = now;
    peer.openBytes += call.bytes;
    sent.put(id, call);
    send(id, REQUEST, request);
  }

  private Peer peer(long member) {
    return peers.computeIfAbsent(member, _ -> new Peer(env.clock().nanos()));
  }

  private void cancel(SentCall call) {
    var id = call.id;
    if (id != null && forget(id) != null) {
      send(id, CANCEL, Bytes.EMPTY);
    }
  }

  private @Nullable SentCall forget(CallId id) {
    var call = sent.remove(id);
    if (call != null) {
      peer(id.member).openBytes -= call.bytes;
    }
    return call;
  }

  private void end(CallId id, Outcome outcome) {
    var call = forget(id);
    if (call != null) {
      call.done.accept(outcome);
    }
  }

  private void send(CallId id, int type, Bytes body) {
    var payload =
        new ByteWriter(1 + Long.BYTES + body.length()).u8(type).u64(id.number).raw(body).finish();
    transport.send(id.member, FrameKind.CALL.frame(ShardMap.DEFAULT_SHARD, payload));
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.CALL);
  }

  @Override
  public void receive(long from, Frame frame) {
    var in = new ByteReader(frame.payload());
    int type = in.u8();
    var id = new CallId(from, in.u64());
    long now = env.clock().nanos();
    switch (type) {
      case REQUEST -> run(id, in.rest());
      case RESPONSE -> end(id, new Outcome.Response(in.rest()));
      case DECLINED, STOPPING -> {
        peer(from).resumeNanos = now + PAUSE_NANOS;
        if (type == DECLINED) {
          end(id, new Outcome.Declined());
        }
      }
      case QUERY -> {
        var call = served.get(id);
        if (call != null) {
          call.heardNanos = now;
        }
        send(id, call == null ? UNKNOWN : RUNNING, Bytes.EMPTY);
      }
      case RUNNING -> {
        var call = sent.get(id);
        if (call != null) {
          call.heardNanos = now;
        }
      }
      case UNKNOWN -> end(id, new Outcome.Lost());
      case CANCEL -> abort(id);
      default -> {}
    }
  }

  private void run(CallId id, Bytes request) {
    if (server == null || !trusted.test(id.member)) {
      send(id, DECLINED, Bytes.EMPTY);
      return;
    }
    var call = new ServedCall();
    call.heardNanos = env.clock().nanos();
    served.put(id, call);
    call.cancel = server.start(request, response -> env.loop().post(() -> respond(id, response)));
  }

  private void respond(CallId id, Bytes response) {
    if (served.remove(id) != null) {
      send(id, RESPONSE, response);
      reportDrained();
    }
  }

  private void abort(CallId id) {
    var call = served.remove(id);
    if (call != null) {
      call.cancel.run();
      reportDrained();
    }
  }

  /// Does the periodic work.
  @Override
  public void sweep() {
    enabled = keepsSecrets(members.get());
    observer.accept(enabled);
    long now = env.clock().nanos();
    for (var call : List.copyOf(sent.entrySet())) {
      var id = call.getKey();
      if (!transport.connected(id.member) || now - call.getValue().heardNanos > SILENCE_NANOS) {
        end(id, new Outcome.Lost());
      } else if (now - call.getValue().askedNanos >= QUERY_NANOS) {
        call.getValue().askedNanos = now;
        send(id, QUERY, Bytes.EMPTY);
      }
    }
    served.entrySet().stream()
        .filter(call -> now - call.getValue().heardNanos > SILENCE_NANOS)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::abort);
    peers.values().removeIf(peer -> peer.openBytes == 0 && now - peer.resumeNanos >= 0);
  }

  /// A call has the token of its client. That must not travel in plain text if clients use TLS.
  private static boolean keepsSecrets(List<Member> members) {
    var clients = members.stream().flatMap(member -> member.clientUrls().stream());
    var peers = members.stream().flatMap(member -> member.peerUrls().stream());
    return clients.noneMatch(MemberCalls::hasTls) || peers.allMatch(MemberCalls::hasTls);
  }

  private static boolean hasTls(String url) {
    return url.regionMatches(true, 0, "https:", 0, "https:".length());
  }

  /// Ends all calls, because this node stops.
  @Override
  public void stop() {
    enabled = false;
    server = null;
    List.copyOf(sent.keySet()).forEach(id -> end(id, new Outcome.Lost()));
    List.copyOf(served.keySet()).forEach(this::abort);
  }
}
