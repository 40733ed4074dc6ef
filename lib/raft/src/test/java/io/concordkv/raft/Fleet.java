package io.concordkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// The members of a test run and their faults. All other choices are drawn from the seed.
///
/// @param joiners members outside the first configuration; a change may add them
/// @param changes whether random configuration changes happen during the run
/// @param leases whether leaders serve reads under leases
record Fleet(
    int voters,
    int learners,
    int witnesses,
    int joiners,
    boolean changes,
    boolean leases,
    int damagePerMille) {
  static Fleet of(int voters) {
    return new Fleet(voters, 0, 0, 0, false, false, 0);
  }

  Fleet learners(int count) {
    return new Fleet(voters, count, witnesses, joiners, changes, leases, damagePerMille);
  }

  Fleet witnesses(int count) {
    return new Fleet(voters, learners, count, joiners, changes, leases, damagePerMille);
  }

  Fleet changing(int joiners) {
    return new Fleet(voters, learners, witnesses, joiners, true, leases, damagePerMille);
  }

  Fleet withLeases() {
    return new Fleet(voters, learners, witnesses, joiners, changes, true, damagePerMille);
  }

  Fleet damaged(int perMille) {
    return new Fleet(voters, learners, witnesses, joiners, changes, leases, perMille);
  }

  int size() {
    return voters + learners + witnesses + joiners;
  }

  /// The first configuration. Ids are assigned in this order: voters, learners, witnesses, joiners.
  Configuration configuration() {
    var first = Configuration.of(ids(1, voters), ids(voters + 1, voters + learners));
    var steps = new ArrayList<ConfigChange.Step>();
    var now = first;
    for (long id : ids(voters + learners + 1, size() - joiners)) {
      steps.add(new ConfigChange.AddWitness(id));
      if (new ConfigChange(steps).from(now) instanceof ConfigChange.Outcome.Next(var next)) {
        now = next.left();
      }
      steps.clear();
    }
    return now;
  }

  /// A random change, valid or not.
  ConfigChange change(SplittableRandom random) {
    var steps = new ArrayList<ConfigChange.Step>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      long id = 1L + random.nextInt(size());
      steps.add(
          switch (random.nextInt(8)) {
            case 0, 1, 2 -> new ConfigChange.AddVoter(id);
            case 3, 4 -> new ConfigChange.AddLearner(id);
            case 5 -> new ConfigChange.AddWitness(id);
            default -> new ConfigChange.Remove(id);
          });
    }
    return new ConfigChange(steps);
  }

  private static List<Long> ids(int from, int to) {
    var ids = new ArrayList<Long>();
    for (long id = from; id <= to; id++) {
      ids.add(id);
    }
    return ids;
  }
}
