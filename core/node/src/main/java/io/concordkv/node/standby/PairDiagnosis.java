package io.concordkv.node.standby;

import io.concordkv.base.env.Clock;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Describes the problems of the replication between the clusters, each with its remedy. A primary
/// asks its standby for the state of the copy. On the loop.
final class PairDiagnosis {
  private static final Duration PERIOD = Duration.ofMillis(500);

  /// After a change of roles, each cluster has outdated responses of the other one for this time.
  private static final Duration SETTLING = Duration.ofSeconds(2);

  private static final long MAX_LAG_MILLIS = 60_000;

  private final ClusterJournals journals;
  private final CopyContext context;
  private final PeerWatch watch;
  private final PairDriver driver;
  private final CloneCheck clones;
  private final Clock clock;

  /// The standby's last status, or null.
  private @Nullable StandbyStatus standby;

  /// The time at which it was requested.
  private long standbyNanos;

  /// The time until which a change of roles explains a silent peer.
  private long settledNanos;

  /// Whether a request or the pause after it is running.
  private boolean pending;

  PairDiagnosis(ClusterJournals journals, PeerWatch watch, PairDriver driver, CloneCheck clones) {
    this.journals = journals;
    this.watch = watch;
    this.driver = driver;
    this.clones = clones;
    context = journals.context();
    clock = context.env().clock();
    settledNanos = clock.nanos();
  }

  void roleChanged() {
    settledNanos = clock.nanos() + SETTLING.toNanos();
    standby = null;
  }

  void sweep(boolean leads) {
    var partner = watch.partner();
    if (!leads
        || clones.isClone()
        || context.copies().pair().role() != PairRole.PRIMARY
        || partner == null
        || !partner.pair().role().follows()) {
      standby = null;
    } else if (!pending) {
      pending = true;
      long asked = clock.nanos();
      watch
          .link()
          .call(
              ClusterCall.PAIR_STATUS,
              _ -> {},
              StandbyStatus::read,
              Completion.of(
                  status -> {
                    standby = status;
                    standbyNanos = asked;
                    pause();
                  },
                  _ -> pause()));
    }
  }

  private void pause() {
    context.env().loop().after(PERIOD, () -> pending = false);
  }

  /// The age of the newest state of the primary that this standby has, or -1 if it is unknown.
  long lagMillis() {
    var copy = driver.copy();
    if (copy != null) {
      return copy.lagMillis();
    }
    return standby == null || standby.lagMillis() < 0
        ? -1
        : standby.lagMillis() + (clock.nanos() - standbyNanos) / 1_000_000;
  }

  /// The reason why the copy or a change of roles is stuck, or empty if there is none. It is for a
  /// cluster that has a peer cluster.
  String problem() {
    var pair = context.copies().pair();
    if (pair.role() == PairRole.FENCED) {
      return "%s has taken over. Check `concord standby lost`, then run `concord standby follow %s --discard`"
          .formatted(pair.peer(), pair.peer());
    } else if (!watch.failure().isEmpty() || clock.nanos() - settledNanos < 0) {
      return watch.failure();
    }
    var copy = driver.copy();
    return Stream.of(
            peerProblem(pair),
            driver.problem(),
            journals.driver().problem(),
            copy == null ? "" : copy.problem(),
            standby == null || standby.problem().isEmpty()
                ? ""
                : pair.peer() + " reports: " + standby.problem(),
            lagMillis() > MAX_LAG_MILLIS
                ? "the standby is more than a minute behind. Check its load and the link"
                : "")
        .filter(each -> !each.isEmpty())
        .findFirst()
        .orElse("");
  }

  private String peerProblem(PairState pair) {
    var other = watch.answer();
    var name = pair.peer();
    if (other == null) {
      return name + " has not responded yet";
    } else if (other.pair().generation() == 0 || watch.partner() == null) {
      return watch.describeUnpaired(other);
    } else if (clones.isClone()) {
      return clones.problem();
    }
    return other.pair().role() == PairRole.FENCED
        ? name
            + " is fenced, and copies nothing. Run `concord standby lost` there, and then `concord standby follow PRIMARY --discard`"
        : "";
  }

  /// Risks that do not stop the copy, such as a missing backup schedule.
  List<String> warnings() {
    var pair = context.copies().pair();
    if (pair.role() == PairRole.ALONE) {
      // Releases before 2.0 could detach without a response, and then stored the fence.
      return pair.wantedFenceMillis() == 0
          ? List.of()
          : List.of(
              pair.peer()
                  + " has not confirmed the detach, and still relies on fencing. After a failover there, both clusters would serve until the link returns. Stop it, or run `concord standby detach --both-writable` there");
    }
    var warnings = new ArrayList<String>();
    var own = PeerFacts.of(context);
    if (own.notes().founding() != 0 && own.scheduled() != own.notes().scheduled()) {
      var lacking = own.scheduled() ? pair.peer() : "this cluster";
      boolean primary = own.scheduled() != pair.role().serves();
      warnings.add(
          "%s has no backup schedule, so %s. Run `concord backup schedule` %s"
              .formatted(
                  lacking,
                  primary ? "no backups are made now" : "backups end when it becomes the primary",
                  own.scheduled() ? "there" : "here"));
    }
    var partner = watch.partner();
    if (partner != null && partner.copy().encrypted() != own.copy().encrypted()) {
      warnings.add(
          (own.copy().encrypted() ? pair.peer() : "this cluster")
              + " stores the replicated data without encryption");
    }
    return warnings;
  }
}
