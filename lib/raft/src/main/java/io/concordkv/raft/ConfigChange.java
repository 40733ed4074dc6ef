package io.concordkv.raft;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A change of the membership: a list of steps that take effect together. A change without steps
/// alters nothing and only carries a context into the log.
///
/// A change that grants or removes more than one vote goes through a joint configuration. The
/// leader leaves that configuration by itself once it is in force. Majorities of two configurations
/// that differ by one voter always overlap, so a smaller change needs no joint phase (Ongaro 2014,
/// section 4.1).
public record ConfigChange(List<Step> steps) {
  public ConfigChange {
    steps = List.copyOf(steps);
  }

  public static ConfigChange of(Step... steps) {
    return new ConfigChange(List.of(steps));
  }

  public sealed interface Step {
    long member();
  }

  /// Adds a new voter, or promotes a learner.
  public record AddVoter(long member) implements Step {}

  /// Adds a new learner, or takes the vote of a voter.
  public record AddLearner(long member) implements Step {}

  /// Adds a voter without data. A witness cannot change its type: its log holds no commands, so it
  /// cannot replicate them to others. Remove it and add another member instead.
  public record AddWitness(long member) implements Step {}

  public record Remove(long member) implements Step {}

  /// The result of planning a change.
  public sealed interface Outcome {
    record Next(Configuration configuration) implements Outcome {}

    record Refused(Refusal why) implements Outcome {}
  }

  /// Plans this change against the configuration `now`. A joint `now` is refused.
  public Outcome from(Configuration now) {
    if (now.joint()) {
      return new Outcome.Refused(Refusal.CHANGE_PENDING);
    }
    var draft = new Draft(now);
    for (var step : steps) {
      var refusal = draft.take(step);
      if (refusal != null) {
        return new Outcome.Refused(refusal);
      }
    }
    return draft.finish(now);
  }

  private static final class Draft {
    private final SortedSet<Long> voters;
    private final SortedSet<Long> learners;
    private final SortedSet<Long> witnesses;

    Draft(Configuration now) {
      voters = new TreeSet<>(now.voters());
      learners = new TreeSet<>(now.learners());
      witnesses = new TreeSet<>(now.witnesses());
    }

    @Nullable Refusal take(Step step) {
      long id = step.member();
      boolean known = voters.contains(id) || learners.contains(id);
      return switch (step) {
        case AddVoter _ -> {
          learners.remove(id);
          yield voters.add(id) ? null : Refusal.ALREADY_MEMBER;
        }
        case AddLearner _ -> {
          voters.remove(id);
          yield !witnesses.contains(id) && learners.add(id) ? null : Refusal.ALREADY_MEMBER;
        }
        case AddWitness _ -> {
          voters.add(id);
          witnesses.add(id);
          yield known ? Refusal.ALREADY_MEMBER : null;
        }
        case Remove _ -> {
          voters.remove(id);
          learners.remove(id);
          witnesses.remove(id);
          yield known ? null : Refusal.UNKNOWN_MEMBER;
        }
      };
    }

    Outcome finish(Configuration now) {
      for (long id : now.members()) {
        boolean stays = voters.contains(id) || learners.contains(id);
        if (stays && now.witnesses().contains(id) != witnesses.contains(id)) {
          return new Outcome.Refused(Refusal.ALREADY_MEMBER);
        }
      }
      if (witnesses.containsAll(voters)) {
        return new Outcome.Refused(Refusal.NO_VOTER_LEFT);
      }
      var none = new TreeSet<Long>();
      if (votesChanged(now) <= 1) {
        return new Outcome.Next(new Configuration(voters, none, learners, none, witnesses));
      }
      var later = new TreeSet<>(learners);
      later.retainAll(now.voters());
      learners.removeAll(later);
      witnesses.addAll(now.witnesses());
      return new Outcome.Next(new Configuration(voters, now.voters(), learners, later, witnesses));
    }

    private long votesChanged(Configuration now) {
      return voters.stream().filter(id -> !now.voters().contains(id)).count()
          + now.voters().stream().filter(id -> !voters.contains(id)).count();
    }
  }
}
