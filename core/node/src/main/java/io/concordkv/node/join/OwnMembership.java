package io.concordkv.node.join;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// Completes the entry of this node in the member list, once after its start: it stores changed
/// peer URLs, and promotes a learner that has caught up. On the loop.
public final class OwnMembership {
  private static final Duration RETRY = Duration.ofMillis(500);

  private final Scheduler loop;
  private final long self;
  private final ClusterMembership membership;
  private final List<String> peerUrls;
  private final Consumer<String> problems;
  private final Runnable stored;

  /// The last reported problem, so that each is reported once.
  private String lastProblem = "";

  private OwnMembership(
      Scheduler loop,
      long self,
      ClusterMembership membership,
      List<String> peerUrls,
      Consumer<String> problems,
      Runnable stored) {
    this.stored = stored;
    this.loop = loop;
    this.self = self;
    this.membership = membership;
    this.peerUrls = peerUrls.stream().sorted().toList();
    this.problems = problems;
  }

  /// Any thread may call it.
  ///
  /// @param problems gets each new reason for a delay
  /// @param stored runs at least once when the member list of the cluster has `peerUrls`
  public static void complete(
      Scheduler loop,
      long self,
      HostedShard defaultShard,
      List<String> peerUrls,
      Consumer<String> problems,
      Runnable stored) {
    defaultShard.whenReady(
        new OwnMembership(loop, self, defaultShard.membership(), peerUrls, problems, stored)::read);
  }

  private void read() {
    membership.list(true, reply());
  }

  private Reply<Answer<List<Member>>> reply() {
    return Reply.ofCluster(members -> compare(members.value()), this::retry);
  }

  private void compare(List<Member> members) {
    for (var member : members) {
      if (member.id() == self && !member.peerUrls().equals(peerUrls)) {
        membership.update(self, peerUrls, reply());
      } else if (member.id() == self) {
        stored.run();
        if (member.learner()) {
          membership.promote(self, reply());
        }
      }
    }
  }

  private void retry(ConcordException failure) {
    if (failure.code() == ErrorCode.STOPPED) {
      return;
    }
    var problem = String.valueOf(failure.getMessage());
    if (!problem.equals(lastProblem)) {
      lastProblem = problem;
      problems.accept(problem);
    }
    loop.after(RETRY, this::read);
  }
}
