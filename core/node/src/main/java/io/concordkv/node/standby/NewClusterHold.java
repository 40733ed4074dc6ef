package io.concordkv.node.standby;

import io.concordkv.backup.journal.Completion;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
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
/// unused cluster also waits while a peer is unreachable or has data. The leader stores the name of
/// a peer that expects this cluster. Only `follow` and `detach` end that.
final class NewClusterHold {
  private static final Duration PERIOD = Duration.ofMillis(500);
  private static final Duration AFTER_REFUSAL = Duration.ofSeconds(5);
  private static final String OR_ALONE =
      ". To serve alone instead, run `concord standby detach` here";

  private final CopyContext context;
  private final PeerWatch watch;
  private final Runnable changed;
  private List<Inquiry> inquiries = List.of();

  /// The cluster that a new one follows by itself, or empty if there is none.
  private String standbyOf = "";

  private boolean storing;

  /// The questions to one cluster, with the last answer and the last failure.
  private final class Inquiry {
    final String name;
    @Nullable PeerFacts facts;
    @Nullable ConcordException error;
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
          && (isUnused() || facts.pair().peerCluster() == context.clusterId());
    }

    /// Empty: this peer is no reason to wait.
    String doubt() {
      if (facts != null) {
        return isUnused() && facts.written()
            ? "this cluster is new, and %s has data. Run `concord standby follow %s` here"
                    .formatted(name, name)
                + OR_ALONE
            : "";
      } else if (error == null) {
        return "this cluster waits for the first response from " + name + ". Try again";
      }
      return isUnused()
          ? "this cluster is new, and %s, which may have its data, does not respond (%s). Start it, and check --peer-cluster and its login"
                  .formatted(name, error.getMessage())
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

  private boolean isUnused() {
    return !PeerFacts.isWritten(context) && !context.shards().cluster().auth().enabled();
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

  /// The cluster that expects this one, or that it should follow; empty: none.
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

  /// Why this member serves nobody, with the next step; empty: it serves.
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
    return "this cluster is new, and %s has the existing data. Run %s`concord standby follow %s` here"
            .formatted(
                partner, follows ? "`concord standby failover` there, and then " : "", partner)
        + ". To accept writes here regardless, run `concord standby detach --both-writable`";
  }

  void sweep(boolean leads) {
    if (!applies()) {
      return;
    }
    for (var each : inquiries) {
      if (!each.pending && (each.facts == null || isUnused() || each.expectsThis())) {
        each.ask();
      }
      if (leads && !storing && !rowsFor(each).isEmpty()) {
        storing = true;
        context.update(
            () -> rowsFor(each), Completion.of(_ -> storing = false, _ -> storing = false));
      }
    }
  }

  private List<Row> rowsFor(Inquiry peer) {
    var facts = peer.facts;
    return facts != null
            && peer.expectsThis()
            && context.ids().isKnown()
            && context.copies().pair().equals(PairState.NONE)
        ? List.of(
            ClusterCopies.row(
                PairState.of(PairRole.ALONE, 0, 0, peer.name, 0, 0)
                    .as(PairRole.ALONE, facts.pair().generation())))
        : List.of();
  }
}
