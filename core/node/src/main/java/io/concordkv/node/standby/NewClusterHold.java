package io.concordkv.node.standby;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Keeps a cluster that has never been a primary or a standby from serving while another cluster
/// may have its data. On the loop.
///
/// Each member asks the clusters in its settings, and serves nobody until each call has ended. An
/// unused or restored cluster also waits while a peer is unreachable or has data. The leader stores
/// the name of a peer that expects this cluster. Only `follow` and `detach` end that.
///
/// A cluster counts as restored until a client has written to it, or its peers have given its
/// leader no reason to wait.
final class NewClusterHold {
  private static final Duration PERIOD = Duration.ofMillis(500);
  private static final Duration AFTER_REFUSAL = Duration.ofSeconds(5);
  private static final String OR_ALONE =
      ". To accept writes here regardless, run `concord standby detach --both-writable`";

  private final CopyContext context;
  private final PeerWatch watch;
  private final Runnable changed;

  /// One inquiry for each configured peer cluster.
  private List<Inquiry> inquiries = List.of();

  /// The cluster that a new one follows by itself, or empty if there is none.
  private String standbyOf = "";

  /// Whether the peers are known.
  private boolean connected;

  /// Whether the result is being stored.
  private boolean storing;

  /// The questions to one cluster, with the last response and the last failure.
  private final class Inquiry {
    final String name;

    /// The peer's last response, or null if it has sent none.
    @Nullable PeerFacts facts;

    /// The error of the last failed question, or null.
    @Nullable ConcordException error;

    /// Whether a question or the pause after it is running.
    boolean pending;

    Inquiry(String name) {
      this.name = name;
    }

    void ask() {
      pending = true;
      PeerFacts.ask(
          watch.link(name),
          Completion.of(
              answer -> {
                facts = answer;
                end(PERIOD);
              },
              failure -> {
                error = failure;
                end(refuses() ? AFTER_REFUSAL : PERIOD);
              }));
    }

    private void end(Duration pause) {
      context.env().loop().after(pause, () -> pending = false);
      changed.run();
    }

    /// Whether it runs, but does not admit this member.
    boolean refuses() {
      return error != null
          && error.code().kind() != ErrorCode.Kind.UNAVAILABLE
          && error.code() != ErrorCode.MEMBERS_TOO_OLD;
    }

    /// A site that is rebuilt at other addresses has another cluster id, so a peer that replicates
    /// with any cluster stops an unused one.
    boolean expectsThis() {
      return facts != null
          && facts.pair().role() != PairRole.ALONE
          && (isNew() || facts.pair().peerCluster() == context.clusterId());
    }

    /// The reason to wait because of this peer, or empty if there is none.
    String doubt() {
      if (facts != null) {
        return isNew() && facts.written()
            ? "%s, and %s has data. Run %s here".formatted(origin(), name, follow(name)) + OR_ALONE
            : "";
      } else if (error == null) {
        return "this cluster waits for the first response from " + name + ". Try again";
      }
      return isNew()
          ? "%s, and %s, which may have its data, does not respond (%s). Start it, and check --peer-cluster and its login"
                  .formatted(origin(), name, error.getMessage())
              + OR_ALONE
          : "";
    }
  }

  /// @param changed runs after each call
  NewClusterHold(CopyContext context, PeerWatch watch, Runnable changed) {
    this.context = context;
    this.watch = watch;
    this.changed = changed;
  }

  void connect(String primary) {
    connected = true;
    standbyOf = primary;
    inquiries = watch.names().stream().map(Inquiry::new).toList();
  }

  String standbyOf() {
    return standbyOf;
  }

  /// Whether the cluster has peers in its settings, but has never been a primary or a standby. A
  /// witness cannot know.
  boolean applies() {
    if (inquiries.isEmpty() || context.copies().pair().generation() > 0) {
      return false;
    }
    var self = context.shards().cluster().member(context.self());
    return self == null || !self.witness();
  }

  private boolean isRestored() {
    return context.copies().pair().isRestored()
        && !context.shards().cluster().tables().isWrittenSinceRestore()
        && context.map().keyspaces().size() == 1;
  }

  /// Whether the cluster is restored or unused.
  private boolean isNew() {
    return isRestored()
        || (!PeerFacts.isWritten(context) && !context.shards().cluster().auth().enabled());
  }

  private String origin() {
    return isRestored() ? "this cluster was restored" : "this cluster is new";
  }

  private String follow(String peer) {
    return "`concord standby follow %s%s`".formatted(peer, isRestored() ? " --discard" : "");
  }

  boolean hasAsked() {
    return !applies()
        || inquiries.stream().allMatch(each -> each.facts != null || each.error != null);
  }

  /// The highest generation of the peers, which clients may have seen.
  long generation() {
    return inquiries.stream()
        .mapToLong(each -> each.facts == null ? 0 : each.facts.pair().generation())
        .reduce(context.copies().pair().attempt(), Math::max);
  }

  /// The cluster that expects this one, or that it should follow. It is empty if there is none.
  String partner() {
    if (!applies()) {
      return "";
    }
    for (var each : inquiries) {
      if (each.expectsThis()) {
        return each.name;
      }
    }
    var stored = context.copies().pair().peer();
    return stored.isEmpty() ? standbyOf : stored;
  }

  /// The reason why this member serves nobody, with the next step, or empty if it serves.
  String reason() {
    if (!applies()) {
      return "";
    }
    var partner = partner();
    if (partner.isEmpty()) {
      return inquiries.stream()
          .map(Inquiry::doubt)
          .filter(each -> !each.isEmpty())
          .findFirst()
          .orElse("");
    }
    boolean follows =
        inquiries.stream()
            .anyMatch(each ->
                each.name.equals(partner)
                    && each.facts != null
                    && each.facts.pair().role().follows());
    return "%s, and %s has the existing data. Run %s%s here"
            .formatted(
                origin(),
                partner,
                follows ? "`concord standby failover` there, and then " : "",
                follow(partner))
        + OR_ALONE;
  }

  void sweep(boolean leads) {
    if (applies()) {
      for (var each : inquiries) {
        if (!each.pending && (each.facts == null || isNew() || each.expectsThis())) {
          each.ask();
        }
      }
    }
    if (leads && !storing && !rows().isEmpty()) {
      storing = true;
      context.update(this::rows, Completion.of(_ -> storing = false, _ -> storing = false));
    }
  }

  /// The rows that store the peer that expects this cluster, or end its state as a restored one.
  private List<Row> rows() {
    var pair = context.copies().pair();
    if (!connected || pair.generation() > 0 || !pair.peer().isEmpty() || !context.ids().isKnown()) {
      return List.of();
    }
    for (var each : inquiries) {
      var facts = each.facts;
      if (facts != null && each.expectsThis()) {
        var expected = pair.withPeer(each.name, 0).as(PairRole.ALONE, facts.pair().generation());
        return List.of(ClusterCopies.row(expected));
      }
    }
    boolean isCleared = !isRestored() || (applies() && reason().isEmpty());
    return pair.isRestored() && isCleared ? List.of(ClusterCopies.row(PairState.NONE)) : List.of();
  }
}
