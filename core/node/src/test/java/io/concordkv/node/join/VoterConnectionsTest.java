package io.concordkv.node.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.protocol.FrameKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class VoterConnectionsTest {
  private static final Duration DNS_CACHE = Duration.ofSeconds(90);
  private static final Duration MOMENT = Duration.ofSeconds(1);

  private final TestNodes nodes = TestNodes.found(2, NodeConfig.DEFAULT);
  private final TestNodes.One leader = nodes.leader();
  private final TestNodes.One follower = nodes.follower();

  private TestNodes.One add(MemberType type) {
    nodes.add(leader, "third", type);
    var third = nodes.join("third", leader);
    nodes.settle();
    return third;
  }

  private void separate(TestNodes.One third) {
    follower.unreached = third.node().id();
    third.unreached = follower.node().id();
  }

  private String problemAfter(Duration time, ReplicaCatchUp catchUp) {
    nodes.simulation.runFor(time);
    var problems = new ArrayList<String>();
    catchUp.check(problems::add);
    nodes.until("the probe has a response", () -> !problems.isEmpty());
    return problems.getFirst();
  }

  @ParameterizedTest
  @EnumSource(names = {"VOTER", "WITNESS"})
  void two_voters_are_first_ready_when_they_reach_each_other(MemberType type) {
    var third = add(type);
    separate(third);
    var ofFollower = JoiningMachines.startCatchUp(follower.node());
    var ofThird = JoiningMachines.startCatchUp(third.node());
    assertThat(problemAfter(DNS_CACHE, ofFollower)).endsWith("running voters: third");
    assertThat(problemAfter(MOMENT, ofThird)).endsWith("running voters: " + nodes.name(follower));

    follower.unreached = 0;
    third.unreached = 0;
    assertThat(problemAfter(MOMENT, ofFollower)).isEmpty();
    assertThat(problemAfter(MOMENT, ofThird)).isEmpty();
    separate(third);
    assertThat(problemAfter(MOMENT, ofFollower)).isEmpty();
  }

  @Test
  void a_voter_that_dies_is_no_longer_awaited() {
    separate(add(MemberType.VOTER));
    var catchUp = JoiningMachines.startCatchUp(follower.node());
    assertThat(problemAfter(MOMENT, catchUp)).endsWith("third");
    nodes.kill("third");
    assertThat(problemAfter(MOMENT, catchUp)).isEmpty();
  }

  @Test
  void a_member_is_ready_with_only_a_witness() {
    add(MemberType.WITNESS);
    nodes.kill(nodes.name(follower));
    assertThat(problemAfter(MOMENT, JoiningMachines.startCatchUp(leader.node()))).isEmpty();
  }

  @Test
  void a_learner_is_not_awaited() {
    separate(add(MemberType.LEARNER));
    assertThat(problemAfter(MOMENT, JoiningMachines.startCatchUp(follower.node()))).isEmpty();
  }

  @Test
  void a_missing_report_does_not_show_that_a_voter_is_down() {
    separate(add(MemberType.VOTER));
    leader.delays = (_, frame) -> FrameKind.LOAD.matches(frame) ? DNS_CACHE : Duration.ZERO;
    var catchUp = JoiningMachines.startCatchUp(follower.node());
    assertThat(problemAfter(Duration.ofSeconds(10), catchUp)).endsWith("third");
  }

  @Test
  void an_older_release_that_reports_no_dead_member_delays_the_readiness_only_for_a_while() {
    add(MemberType.VOTER);
    leader.rewrites =
        frame ->
            FrameKind.LOAD.matches(frame) && !frame.payload().isEmpty()
                ? LoadReport.read(frame.payload()).withUnreached(List.of()).frame()
                : frame;
    assertThat(problemAfter(MOMENT, JoiningMachines.startCatchUp(follower.node()))).isEmpty();
    nodes.kill("third");
    var catchUp = JoiningMachines.startCatchUp(follower.node());
    assertThat(problemAfter(MOMENT, catchUp)).endsWith("third");
    assertThat(problemAfter(VoterConnections.PATIENCE, catchUp)).isEmpty();
  }
}
