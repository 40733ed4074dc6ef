package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Keepalives and other questions about a lease while the cluster is in trouble.
class LeaseQuestionsTest {
  private static final long LEASE = 7;
  private static final long UNKNOWN = 8;
  private static final Duration TTL = Duration.ofSeconds(5);

  /// How long a question may wait for a leader.
  private static final Duration PATIENCE = NodeConfig.DEFAULT.requestTimeout();

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  /// The outcome of a question, and whether the lease existed at the asked node by then.
  private static final class Question implements Reply<Answer<Long>> {
    final TestNodes.One at;
    @Nullable Long ttlSeconds;
    @Nullable ErrorCode error;
    boolean leaseExists;

    Question(TestNodes.One at) {
      this.at = at;
    }

    @Override
    public void done(Answer<Long> answer) {
      ttlSeconds = answer.value();
      leaseExists = exists(at);
    }

    @Override
    public void failed(ConcordException why) {
      error = why.code();
    }

    boolean answered() {
      return ttlSeconds != null || error != null;
    }
  }

  private static boolean exists(TestNodes.One at) {
    return at.node().defaultShard().stateMachine().store().lease(LEASE) != null;
  }

  private void grant() {
    var leader = nodes.leader();
    nodes.<Result>ask(
        reply -> leader.node().defaultShard().grantLease(LEASE, TTL.toSeconds(), reply));
    var put = new Operation.Put(Bytes.of("key"), Bytes.of("v"), LEASE, false, false, false);
    nodes.<Result>ask(reply -> leader.node().defaultShard().write(put, reply));
  }

  private Question keepAlive(TestNodes.One at, long lease) {
    var question = new Question(at);
    at.node().defaultShard().keepAlive(lease, question);
    return question;
  }

  /// Asks for the time to live; the outcome is the granted time, 0 if there is no such lease.
  private Question timeToLive(TestNodes.One at) {
    var question = new Question(at);
    at.node()
        .defaultShard()
        .timeToLive(
            LEASE,
            true,
            Reply.from(
                answer ->
                    question.done(new Answer<>(answer.header(), answer.value().grantedSeconds())),
                question::failed));
    return question;
  }

  private List<TestNodes.One> all() {
    return List.of(nodes.one("n0"), nodes.one("n1"), nodes.one("n2"));
  }

  @Test
  void the_end_of_a_lease_is_reported_after_its_keys_are_deleted() {
    grant();
    nodes.simulation.runFor(TTL.minusMillis(200));
    var questions = new ArrayList<Question>();
    for (int i = 0; i < 400; i++) {
      all().forEach(at -> questions.add(timeToLive(at)));
      if (i > 250) {
        all().forEach(at -> questions.add(keepAlive(at, LEASE)));
      }
      nodes.simulation.runFor(Duration.ofMillis(1));
    }
    nodes.until("all are answered", () -> questions.stream().allMatch(Question::answered));
    assertThat(questions).allMatch(each -> each.error == null);
    var ended = questions.stream().filter(each -> Long.valueOf(0).equals(each.ttlSeconds)).toList();
    assertThat(ended).isNotEmpty().noneMatch(each -> each.leaseExists);
  }

  @Test
  void a_keepalive_that_comes_too_late_waits_until_the_keys_are_deleted() {
    for (var at : all()) {
      grant();
      nodes.simulation.runFor(TTL.plusMillis(1));
      assertThat(exists(at)).as("the lease is being revoked").isTrue();
      var late = keepAlive(at, LEASE);
      nodes.until("it is answered", late::answered);
      assertThat(late.ttlSeconds).isZero();
      assertThat(late.leaseExists).isFalse();
      nodes.until("all deleted it", () -> all().stream().noneMatch(LeaseQuestionsTest::exists));
    }
  }

  @Test
  void questions_wait_for_the_next_leader() {
    grant();
    var leader = nodes.leader();
    var asked = nodes.follower();
    nodes.kill(nodes.name(leader));
    var early = keepAlive(asked, LEASE);
    nodes.until(
        "the leader is missed", () -> asked.node().defaultShard().replica().status().leader() == 0);
    var late = keepAlive(asked, LEASE);
    var left = timeToLive(asked);
    var unknown = keepAlive(asked, UNKNOWN);
    nodes.until("all are answered", () -> early.answered() && late.answered() && left.answered());
    assertThat(early.ttlSeconds).isEqualTo(TTL.toSeconds());
    assertThat(late.ttlSeconds).isEqualTo(TTL.toSeconds());
    assertThat(left.ttlSeconds).isEqualTo(TTL.toSeconds());
    nodes.until("the last one, too", unknown::answered);
    assertThat(unknown.ttlSeconds).isZero();
  }

  @Test
  void a_deposed_leader_passes_its_questions_on() {
    grant();
    var old = nodes.leader();
    old.mute = true;
    var question = keepAlive(old, LEASE);
    nodes.simulation.runFor(Duration.ofMillis(50));
    assertThat(old.leads() && !question.answered()).as("it renews nothing alone").isTrue();
    nodes.until("another one leads", () -> nodes.leader() != old && !old.leads());
    old.mute = false;
    nodes.until("it is answered", question::answered);
    assertThat(question.ttlSeconds).isEqualTo(TTL.toSeconds());
  }

  @Test
  void a_question_that_was_lost_is_asked_again() {
    grant();
    var asked = nodes.follower();
    asked.mute = true;
    var question = keepAlive(asked, LEASE);
    nodes.simulation.runFor(Duration.ofMillis(50));
    asked.mute = false;
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(question.ttlSeconds).isEqualTo(TTL.toSeconds());
  }

  @Test
  void questions_end_without_a_leader_after_a_bounded_time() {
    grant();
    var asked = nodes.follower();
    all().stream().filter(each -> each != asked).map(nodes::name).toList().forEach(nodes::kill);
    nodes.until(
        "the leader is missed", () -> asked.node().defaultShard().replica().status().leader() == 0);
    var question = keepAlive(asked, LEASE);
    nodes.simulation.runFor(PATIENCE.minusMillis(100));
    assertThat(question.answered()).isFalse();
    nodes.simulation.runFor(Duration.ofMillis(300));
    assertThat(question.error).isEqualTo(ErrorCode.NO_LEADER);
  }
}
