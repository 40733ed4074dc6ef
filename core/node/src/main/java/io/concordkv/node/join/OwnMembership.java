package io.concordkv.node.join;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// Completes the entry of this node in the member list, once after its start: it stores changed
/// peer URLs, and promotes a learner that has caught up. On the loop.
public final class OwnMembership {
  private static final Duration RETRY = Duration.ofMillis(500);

  private final Node node;
  private final List<String> peerUrls;
  private final Consumer<String> problems;
  private final Runnable stored;

  /// The last reported problem, so that each is reported once.
  private String lastProblem = "";

  private OwnMembership(
      Node node, List<String> peerUrls, Consumer<String> problems, Runnable stored) {
    this.stored = stored;
    this.node = node;
    this.peerUrls = peerUrls.stream().sorted().toList();
    this.problems = problems;
  }

  /// Any thread may call it.
  ///
  /// @param problems gets each new reason for a delay
  /// @param stored runs at least once when the member list of the cluster has `peerUrls`
  public static void complete(
      Node node, List<String> peerUrls, Consumer<String> problems, Runnable stored) {
    node.defaultShard().whenReady(new OwnMembership(node, peerUrls, problems, stored)::read);
  }

  private void read() {
    node.defaultShard().membership().list(true, reply());
  }

  private Reply<Answer<List<Member>>> reply() {
    return Reply.ofCluster(members -> compare(members.value()), this::retry);
  }

  private void compare(List<Member> members) {
    var membership = node.defaultShard().membership();
    for (var member : members) {
      if (member.id() == node.id() && !member.peerUrls().equals(peerUrls)) {
        membership.update(node.id(), peerUrls, reply());
      } else if (member.id() == node.id()) {
        stored.run();
        if (member.learner()) {
          membership.promote(node.id(), reply());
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
    node.env().loop().after(RETRY, this::read);
  }
}
