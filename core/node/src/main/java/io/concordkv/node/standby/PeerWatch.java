package io.concordkv.node.standby;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Asks the peer cluster for its state, and decides whether this member may serve. On the loop.
///
/// A fence is a lease. A response of the standby proves that it had not begun a failover when this
/// member asked. The member serves until the fence has passed since that question.
final class PeerWatch {
  private static final Duration FAST_PERIOD = Duration.ofMillis(100);
  private static final Duration PERIOD = Duration.ofMillis(500);
  private static final int MAX_OPEN = 8;

  private final CopyContext context;
  private final ClusterCopies copies;
  private final Clock clock;
  private final Runnable changed;

  /// The links to the configured clusters, by their names.
  private SortedMap<String, ClusterLink> peers = new TreeMap<>();

  /// The peer's last response, or null.
  private @Nullable Sighting last;

  /// The last response that has renewed the right to serve, or null.
  private @Nullable Sighting renewal;

  /// The error of the last question, or empty after a response.
  private String failure = "";

  /// Whether this cluster had no role at the last sweep.
  private boolean alone;

  /// The results of earlier questions are outdated.
  private long validNanos;

  /// The time of the last question.
  private long askedNanos;

  /// The number of questions without a result; at most [#MAX_OPEN].
  private int open;

  private record Sighting(long askedNanos, PeerFacts facts) {}

  /// @param changed runs after each response
  PeerWatch(CopyContext context, Runnable changed) {
    this.context = context;
    this.changed = changed;
    copies = context.copies();
    clock = context.env().clock();
    askedNanos = clock.nanos() - PERIOD.toNanos();
    validNanos = askedNanos;
  }

  void connect(SortedMap<String, ClusterLink> links) {
    peers = new TreeMap<>(links);
    // Earlier questions had no link.
    validNanos = clock.nanos();
    askedNanos = validNanos - PERIOD.toNanos();
    failure = "";
  }

  List<String> names() {
    return List.copyOf(peers.keySet());
  }

  /// The link to a cluster. Its calls fail if the settings of this member lack the name.
  ClusterLink link(String name) {
    return (call, request, reply) -> {
      var link = peers.get(name);
      if (link == null) {
        var reason =
            "this member does not know the cluster %s. Start all members with --peer-cluster=%s=URL"
                .formatted(name, name);
        context.env().loop().post(() -> reply.failed(PairCommands.refusal(reason)));
      } else {
        link.send(call, request, reply);
      }
    };
  }

  ClusterLink link() {
    return link(copies.pair().peer());
  }

  /// Whether `facts` are those of the peer cluster.
  boolean isPeer(PeerFacts facts) {
    var pair = copies.pair();
    return (facts.clusterId() == pair.peerCluster() || pair.role() == PairRole.ALONE)
        && facts.pair().id() == pair.id()
        && copies.peer().admits(facts.ids().founding());
  }

  /// The last response from the address of the other cluster, or null if none has arrived.
  @Nullable PeerFacts answer() {
    return last == null ? null : last.facts;
  }

  /// The last response of the other cluster if both clusters name each other, and otherwise null.
  @Nullable PeerFacts partner() {
    return last != null && isPeer(last.facts) && last.facts.names(context) ? last.facts : null;
  }

  /// The last known state of the other cluster, or null if none is known.
  @Nullable PairState peer() {
    return last != null && isPeer(last.facts) ? last.facts.pair() : null;
  }

  /// The time since the other cluster's last response, or -1 if it has not responded to this
  /// leader.
  long silentMillis() {
    return last == null || peer() == null ? -1 : (clock.nanos() - last.askedNanos) / 1_000_000;
  }

  /// The error of the last question, or empty if it has succeeded.
  String failure() {
    return failure;
  }

  void sweep(boolean leads) {
    var role = copies.pair().role();
    if (alone != (role == PairRole.ALONE)) {
      // A later replication between the clusters may have the same ID.
      alone = !alone;
      validNanos = clock.nanos();
      last = null;
      renewal = null;
      failure = "";
    }
    if (copies.pair().id() == 0 || copies.pair().peer().isEmpty()) {
      return;
    }
    boolean hurries = leads && role == PairRole.SWITCHING;
    long now = clock.nanos();
    if (open < MAX_OPEN && now - askedNanos >= (hurries ? FAST_PERIOD : PERIOD).toNanos()) {
      askedNanos = now;
      open++;
      PeerFacts.ask(
          link(),
          Completion.of(
              facts -> {
                open--;
                saw(new Sighting(now, facts));
              },
              error -> {
                open--;
                if (now - validNanos >= 0) {
                  failure = copies.pair().peer() + " does not respond: " + error.getMessage();
                }
              }));
    }
  }

  private void saw(Sighting sighting) {
    if (sighting.askedNanos - validNanos < 0) {
      return;
    }
    validNanos = sighting.askedNanos;
    failure = "";
    last = sighting;
    if (partner() != null && sighting.facts.pair().role().follows()) {
      renewal = sighting;
    }
    changed.run();
  }

  /// Whether the other cluster has become the primary since this one was.
  boolean isSuperseded() {
    var other = peer();
    return other != null && other.generation() > copies.pair().generation();
  }

  /// The error for calls that only a primary serves, or null if this member serves them.
  @Nullable ConcordException refusal() {
    var pair = copies.pair();
    if (pair.role() == PairRole.ALONE && (pair.peer().isEmpty() || !isSuperseded())) {
      return null;
    } else if (pair.role().follows()) {
      return notPrimary("this cluster is a standby. Use the cluster " + pair.peer());
    } else if (pair.role() == PairRole.FENCED || isSuperseded()) {
      return notPrimary("the cluster " + pair.peer() + " has taken over. Use that one");
    } else if (!pair.role().serves()) {
      return notPrimary("the roles of the clusters are changing. Try again");
    } else if (pair.fenceMillis() > 0 && !holdsLease(pair)) {
      var other = answer();
      return notPrimary(
          other != null && failure.isEmpty() && partner() == null
              ? describeUnpaired(other)
              : "the standby "
                  + pair.peer()
                  + " does not respond and may take over. If it is lost, run `concord standby detach --standby-is-stopped`");
    }
    return null;
  }

  /// The problem and its remedy if `other`, which runs at the peer's address, is not the partner.
  String describeUnpaired(PeerFacts other) {
    var pair = copies.pair();
    if (other.pair().generation() == 0) {
      return pair.peer()
          + " is no longer paired with this cluster: a new cluster is at its address. "
          + (pair.role().follows()
              ? "This standby has the data. Run `concord standby failover` here, and then"
              : "Run")
          + " `concord standby follow` there";
    }
    return "%s is no longer paired with this cluster. Detach this one, too, with `concord standby detach%s`"
        .formatted(pair.peer(), pair.role().follows() ? " --both-writable" : "");
  }

  private boolean holdsLease(PairState pair) {
    return renewal != null
        && isPeer(renewal.facts)
        && renewal.facts.pair().generation() == pair.generation()
        && (clock.nanos() - renewal.askedNanos) / 1_000_000 < pair.fenceMillis();
  }

  static ConcordException notPrimary(String reason) {
    return CopyErrors.of(ErrorCode.NOT_PRIMARY, reason);
  }
}
