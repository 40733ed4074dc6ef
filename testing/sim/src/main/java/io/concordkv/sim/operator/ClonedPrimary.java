package io.concordkv.sim.operator;

import io.concordkv.base.ConcordException;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// The end of a run with an intact primary and standby: a clone of the primary takes writes, and
/// the operator sends commands to it by mistake. Both original clusters must keep their roles.
final class ClonedPrimary {
  private static final String CLONE = "operator.cloned-primary";

  /// The clone hears of its original in this time.
  private static final Duration SETTLING = Duration.ofSeconds(9);

  private ClonedPrimary() {}

  static boolean isIntact(OperatedCluster primary, OperatedCluster standby) {
    return has(primary.status(), PairRole.PRIMARY) && has(standby.status(), PairRole.STANDBY);
  }

  private static boolean has(StandbyStatus status, PairRole role) {
    return status.role() == role && status.problem().isEmpty() && status.lagMillis() >= 0;
  }

  static void run(
      Simulation simulation,
      OperatedCluster primary,
      OperatedCluster standby,
      Consumer<String> story) {
    story.accept("a clone of the primary " + primary.site.name + " starts");
    var clone = primary.startClone();
    var writers = new KeyWriters(simulation, List.of(clone));
    writers.active = true;
    simulation.runFor(SETTLING);
    writers.pause();
    var problem = clone.status().problem();
    Violation.unless(
        problem.contains("copy of the disks"), CLONE, "the clone does not say so: " + problem);
    var random = simulation.random("cloned-primary");
    for (int i = random.nextInt(3); i >= 0; i--) {
      boolean detaches = random.nextBoolean();
      story.accept((detaches ? "DETACH" : "SWITCHOVER") + " on the clone");
      try {
        clone.<StandbyStatus>ask((node, reply) -> {
          if (detaches) {
            node.standby().detach(reply);
          } else {
            node.standby().switchover(reply);
          }
        });
      } catch (ConcordException refused) {
        story.accept("  refused: " + refused.getMessage());
      }
    }
    simulation.runFor(SETTLING);
    Violation.unless(
        isIntact(primary, standby),
        CLONE,
        "the clone has changed the pair: " + List.of(primary.status(), standby.status()));
    clone.site.stop();
    simulation.reached("operator/primary-cloned");
  }
}
