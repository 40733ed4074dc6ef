package io.concordkv.member.join;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.real.RealEnv;
import io.concordkv.member.options.JoinOptions;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.Reply;
import io.concordkv.node.join.EmptyMember;
import io.concordkv.node.join.JoinCandidate;
import io.concordkv.node.join.JoinMessage;
import io.concordkv.node.join.MemberAdmission;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The join requests of one server, before and after it has become a member. Thread-safe.
///
/// The thread of the peer port must not wait for the node. So a member computes a response after
/// the request, and returns it when the sender repeats the request.
public final class JoinPort {
  private static final Duration POLL = Duration.ofMillis(300);
  private static final int MAX_RESPONSES = 64;
  private static final long VALID_NANOS = Duration.ofSeconds(5).toNanos();

  /// Asks the sender to repeat its request.
  static final JoinMessage NOT_YET =
      new JoinMessage.Pending("a member checks the request", List.of());

  private final JoinOptions options;
  private final JoinSeal seal;

  // The fields below are guarded by this.
  private @Nullable EmptyMember empty;
  private @Nullable Consumer<JoinMessage> toNode;

  /// By their request.
  private final LinkedHashMap<JoinMessage, Response> responses = new LinkedHashMap<>();

  private record Response(JoinMessage message, long nanos) {}

  public JoinPort(JoinOptions options) {
    this.options = options;
    seal = new JoinSeal(options.secret());
  }

  /// The response to a path of the peer port, or an empty text if it is no request for a join.
  public String page(String path) {
    return seal.answer(path, this::answer);
  }

  private synchronized JoinMessage answer(JoinMessage request) {
    if (toNode == null) {
      return empty == null ? NOT_YET : empty.answer(request);
    }
    var ready = responses.remove(request);
    if (ready != null && System.nanoTime() - ready.nanos < VALID_NANOS) {
      return ready.message;
    }
    toNode.accept(request);
    return NOT_YET;
  }

  private synchronized void store(JoinMessage request, JoinMessage response) {
    responses.put(request, new Response(response, System.nanoTime()));
    if (responses.size() > MAX_RESPONSES) {
      responses.pollFirstEntry();
    }
  }

  /// Lets `node` respond from now on.
  ///
  /// @param peerUrls the advertised ones, or empty for the stored ones
  public synchronized void connect(Node node, List<String> peerUrls) {
    var admission =
        new MemberAdmission(node.env().files(), node.defaultShard(), node::isConnected, peerUrls);
    toNode =
        request ->
            node.loop()
                .inspect(
                    () -> admission.answer(request),
                    Reply.from(response -> store(request, response), _ -> {}));
  }

  /// Makes this process a candidate. Call it before the peer port opens.
  public synchronized EmptyMember begin(
      String name, List<String> peerUrls, List<String> clientUrls) {
    long id = new ByteReader(Bytes.wrap(RealEnv.randomBytes(Long.BYTES))).u64() | 1;
    empty = new EmptyMember(new JoinCandidate(id, name, peerUrls, options.urls()), clientUrls);
    return empty;
  }

  /// Blocks until `member` is admitted, or founds a cluster.
  ///
  /// @param member the result of [#begin]
  /// @param reasons gets the reason for the wait after each round
  public Bootstrap await(EmptyMember member, Consumer<String> reasons) {
    var calls = new JoinCalls(options);
    while (true) {
      List<String> targets;
      synchronized (this) {
        targets = member.targets();
      }
      for (var url : targets) {
        var received = calls.send(url, member.request());
        synchronized (this) {
          received.forEach(member::receive);
          var bootstrap = member.bootstrap();
          if (bootstrap != null) {
            return bootstrap;
          }
        }
      }
      synchronized (this) {
        reasons.accept(
            calls.isDenied()
                ? "the join secrets differ" + calls.failures()
                : member.reason() + calls.failures());
      }
      JoinCalls.pause(POLL);
    }
  }
}
