package io.concordkv.sim.nemesis;

import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.raft.Configuration;
import io.concordkv.sim.cluster.SimNode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Adds, promotes, replaces and removes members, regardless of other faults. A node may refuse such
/// a request, and a response may never come.
final class MembershipFaults {
  private static final int MAX_MEMBERS = 7;
  private static final int MAX_REPLACED = 3;
  private static final int MAX_VOTERS = 5;
  private static final long STEP_MILLIS = 400;

  private final FaultContext field;

  MembershipFaults(FaultContext field) {
    this.field = field;
  }

  void add(PlannedFault fault) {
    var asked = asked(fault.victim());
    var chance = fault.chance();
    var type =
        switch (chance.nextInt(6)) {
          case 0, 1 -> MemberType.VOTER;
          case 2 -> MemberType.WITNESS;
          default -> MemberType.LEARNER;
        };
    if (asked != null) {
      add(asked, type);
    }
  }

  /// Asks a serving node, selected by `victim`, to add a learner.
  void addLearner(int victim) {
    var asked = asked(victim);
    if (asked != null) {
      add(asked, MemberType.LEARNER);
    }
  }

  void promote(PlannedFault fault) {
    var asked = asked(fault.victim());
    if (asked != null) {
      learners().forEach(learner -> asked.promote(learner, noted()));
    }
  }

  /// Removes a member, in at least one of three cases the leader.
  void remove(PlannedFault fault) {
    var asked = asked(fault.victim());
    var members = field.cluster.members();
    if (asked == null || members.size() < 2) {
      return;
    }
    var victim = members.get(fault.victim() % members.size());
    var chosen = fault.chance().nextInt(3) == 0 ? field.leaderOr(victim) : victim;
    asked.remove(chosen.id(), noted());
  }

  /// Replaces up to three members at once, by new members and by learners.
  void replace(PlannedFault fault) {
    var asked = asked(fault.victim());
    if (asked != null) {
      replace(asked, fault.chance());
    }
  }

  /// Sends two or three conflicting requests at the same time.
  void race(PlannedFault fault) {
    var chance = fault.chance();
    for (int contenders = 2 + chance.nextInt(2); contenders > 0; contenders--) {
      var asked = asked(chance.nextInt(Integer.MAX_VALUE));
      if (asked == null) {
        return;
      }
      switch (chance.nextInt(3)) {
        case 0 -> add(asked, MemberType.VOTER);
        case 1 -> replace(asked, chance);
        default -> remove(asked, chance);
      }
    }
  }

  /// Asks a serving node, selected by `victim`, to add a voter or to remove a member.
  void change(int victim, SplittableRandom chance) {
    var asked = asked(victim);
    if (asked != null && chance.nextBoolean()) {
      add(asked, MemberType.VOTER);
    } else if (asked != null) {
      remove(asked, chance);
    }
  }

  /// Changes the number of voters to one, three or five, one member at a time.
  void resize(PlannedFault fault) {
    var chance = fault.chance();
    resize(1 + 2 * chance.nextInt(MAX_VOTERS / 2 + 1), fault.harmMillis(), chance);
  }

  private void resize(int size, long millis, SplittableRandom chance) {
    var asked = asked(chance.nextInt(Integer.MAX_VALUE));
    int voters = configuration().voters().size();
    if (asked != null && voters < size) {
      add(asked, MemberType.VOTER);
    } else if (asked != null && voters > size) {
      remove(asked, chance);
    }
    if (millis > 0) {
      field.later(STEP_MILLIS, () -> resize(size, millis - STEP_MILLIS, chance));
    }
  }

  private void add(ClusterMembership asked, MemberType type) {
    var url = field.cluster.members().size() < MAX_MEMBERS ? field.cluster.enlist() : null;
    if (url != null) {
      asked.add(List.of(url), type, noted());
    }
  }

  private void remove(ClusterMembership asked, SplittableRandom chance) {
    var members = field.cluster.members();
    asked.remove(members.get(chance.nextInt(members.size())).id(), noted());
  }

  private void replace(ClusterMembership asked, SplittableRandom chance) {
    var members = field.cluster.members().stream().map(SimNode::id).toList();
    var learners = new ArrayList<>(learners());
    var wanted = new ArrayList<Command.Succession>();
    int count = 1 + chance.nextInt(MAX_REPLACED);
    for (long gone : field.shuffledIds(chance)) {
      if (wanted.size() == count || !members.contains(gone)) {
        continue;
      }
      boolean learns = learners.remove(gone);
      if (!learners.isEmpty() && !learns) {
        wanted.add(new Command.Succession(gone, learners.removeFirst(), List.of()));
        continue;
      }
      var url = field.cluster.enlist();
      if (url != null) {
        wanted.add(new Command.Succession(gone, 0, List.of(url)));
      }
    }
    asked.replace(wanted, noted());
  }

  private List<Long> learners() {
    return List.copyOf(configuration().learners());
  }

  /// The configuration as the leader knows it; empty without a leader.
  private Configuration configuration() {
    var leader = field.cluster.leader();
    var up = leader == null ? null : leader.up();
    return up == null ? Configuration.EMPTY : up.defaultShard().replica().status().configuration();
  }

  private @Nullable ClusterMembership asked(int number) {
    List<SimNode> up = field.cluster.serving();
    var node = up.isEmpty() ? null : up.get((number / 7) % up.size()).up();
    return node == null ? null : node.defaultShard().membership();
  }

  private <T> Reply<Answer<T>> noted() {
    Consumer<Answer<T>> done = answer -> field.simulation.note(answer.header().revision());
    return Reply.from(done, error -> field.simulation.note(error.code().name().length()));
  }
}
