package io.concordkv.raft.consensus;

import io.concordkv.base.Bytes;
import io.concordkv.raft.ConfigChange;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Refusal;
import io.concordkv.raft.progress.Progress;
import org.jspecify.annotations.Nullable;

/// The leader's part in configuration changes: it accepts or refuses them, leaves joint
/// configurations and promotes learners.
///
/// Only one change is in progress at a time, and none before an entry of the leader's own term is
/// committed. Together these rules ensure that a member with the entry of one configuration knows
/// that the previous one is committed. Quorums of any two configurations that are in force at the
/// same time therefore overlap.
final class Membership {
  private final MemberState self;
  private final Followers followers;
  private final long firstOfTerm;

  Membership(MemberState self, Followers followers, long firstOfTerm) {
    this.self = self;
    this.followers = followers;
    this.firstOfTerm = firstOfTerm;
  }

  /// The configuration that `change` leads to, or the reason to refuse it now.
  ConfigChange.Outcome plan(ConfigChange change) {
    if (self.log.committed() < firstOfTerm) {
      return new ConfigChange.Outcome.Refused(Refusal.TERM_NOT_COMMITTED);
    }
    if (self.configuration.joint() || self.changePending()) {
      return new ConfigChange.Outcome.Refused(Refusal.CHANGE_PENDING);
    }
    for (var step : change.steps()) {
      if (step instanceof ConfigChange.AddVoter(long member)
          && self.configuration.learners().contains(member)
          && followers.counted(member) * 10 < self.log.lastIndex() * 9) {
        return new ConfigChange.Outcome.Refused(Refusal.NOT_CAUGHT_UP);
      }
    }
    return change.from(self.configuration);
  }

  /// The next configuration that the leader should propose by itself, if any: the end of a joint
  /// configuration, or the promotion of a learner that has almost caught up.
  @Nullable Configuration due() {
    if (self.log.committed() < firstOfTerm) {
      return null;
    }
    if (self.configuration.joint()) {
      return self.changePending() ? null : self.configuration.left();
    }
    long learner = promotable();
    return learner != 0
            && plan(ConfigChange.of(new ConfigChange.AddVoter(learner)))
                instanceof ConfigChange.Outcome.Next(var next)
        ? next
        : null;
  }

  static Bytes entry(Configuration next) {
    return new ConfigurationEntry(next, Bytes.EMPTY).encode();
  }

  private long promotable() {
    long margin = self.config.promotionMargin();
    if (margin == 0 || self.configuration.learners().isEmpty()) {
      return 0;
    }
    for (var peer : followers.all()) {
      if (self.configuration.learners().contains(peer.member())
          && peer.state() == Progress.State.REPLICATE
          && peer.active()
          && self.log.lastIndex() - peer.counted() < margin) {
        return peer.member();
      }
    }
    return 0;
  }
}
