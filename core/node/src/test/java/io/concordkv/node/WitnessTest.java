package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class WitnessTest {
  private static final NodeConfig CONFIG = NodeConfig.DEFAULT;

  private TestNodes nodes = TestNodes.found(2, CONFIG);

  private One witness() {
    nodes.add(nodes.leader(), "n2", MemberType.WITNESS);
    var witness = nodes.join("n2", nodes.leader());
    nodes.settle();
    return witness;
  }

  /// The first byte of every key that its engine has: the table that it is of.
  private static List<Integer> tables(One at) {
    var tables = new ArrayList<Integer>();
    try (var cursor =
        at.node().defaultShard().stateMachine().engine().scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        tables.add((int) cursor.key().at(0));
      }
    }
    return tables;
  }

  private static void refused(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            ConcordException.class,
            refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.NOT_SUPPORTED_FOR_WITNESS));
  }

  @Test
  void a_witness_votes_and_never_leads() {
    var witness = witness();
    for (int i = 0; i < 4; i++) {
      var leader = nodes.leader();
      nodes.put(leader, "k" + i);
      var other = leader == nodes.one("n0") ? "n1" : "n0";
      nodes.until(
          "the other has it",
          () ->
              nodes.one(other).node().defaultShard().replica().status().applied()
                  >= leader.node().defaultShard().replica().status().applied());
      var name = nodes.name(leader);
      nodes.kill(name);
      nodes.until("the other leads", () -> nodes.one(other).leads());
      nodes.put(nodes.one(other), "l" + i);
      nodes.start(name);
      nodes.settle();
      assertThat(witness.leads()).isFalse();
    }
    assertThat(nodes.keys(nodes.one("n0"))).isEqualTo(8);
  }

  @Test
  void a_witness_stores_the_members_and_no_keys() {
    nodes.put(nodes.leader(), "before");
    var witness = witness();
    nodes.put(nodes.leader(), "after");
    nodes.settle();
    nodes.add(nodes.leader(), "n3", true);
    var fourth = nodes.join("n3", nodes.leader());
    nodes.settle();

    assertThat(tables(witness)).isNotEmpty().allMatch(table -> table >= 4);
    assertThat(witness.memberType).isEqualTo(MemberType.WITNESS);
    assertThat(witness.node().defaultShard().stateMachine().members())
        .isEqualTo(fourth.node().defaultShard().stateMachine().members());
    assertThat(witness.node().defaultShard().stateMachine().members())
        .filteredOn(Member::witness)
        .singleElement()
        .matches(member -> member.name().equals("n2") && member.started());
    assertThat(witness.node().defaultShard().stateMachine().store().revision()).isOne();
  }

  @Test
  void a_witness_gets_snapshots_without_data() {
    nodes = TestNodes.found(2, MembershipTest.SMALL_LOG);
    for (int i = 0; i < 60; i++) {
      nodes.put(nodes.leader(), "k" + i);
    }
    nodes.settle();
    var leader = nodes.leader();
    assertThat(leader.node().defaultShard().replica().status().first())
        .as("what it needs is gone")
        .isGreaterThan(2);
    var witness = witness();

    assertThat(witness.node().defaultShard().replica().status().applied())
        .isEqualTo(leader.node().defaultShard().replica().status().applied());
    assertThat(tables(witness)).isNotEmpty().allMatch(table -> table >= 4);
    assertThat(witness.node().defaultShard().stateMachine().members())
        .hasSize(3)
        .allMatch(Member::started);
  }

  @Test
  void a_witness_gets_no_users_and_still_demands_one() {
    nodes = TestNodes.found(2, MembershipTest.SMALL_LOG);
    var hash = new PasswordHash(Bytes.of("hash of a password"));
    var accounts = nodes.leader().node().defaultShard().accounts();
    nodes.add(nodes.leader(), "n2", MemberType.WITNESS);
    for (int i = 0; i < 60; i++) {
      List<String> _ =
          nodes.ask(reply ->
              accounts.resetRoot(
                  hash,
                  true,
                  Reply.from(
                      roots ->
                          reply.done(
                              new Answer<>(nodes.leader().node().defaultShard().header(0), roots)),
                      reply::failed)));
    }
    nodes.settle();
    var witness = nodes.join("n2", nodes.leader());
    nodes.settle();

    assertThat(nodes.leader().node().defaultShard().stateMachine().auth().userNames())
        .containsExactly("root");
    assertThat(witness.node().defaultShard().stateMachine().auth().enabled()).isTrue();
    assertThat(witness.node().defaultShard().stateMachine().auth().userNames()).isEmpty();
  }

  @Test
  void a_witness_refuses_requests_for_data_and_lists_the_members() {
    var witness = witness();
    refused(() -> nodes.put(witness, "k"));
    refused(() -> nodes.keys(witness));
    assertThat(
            nodes.<List<Member>>ask(
                reply -> witness.node().defaultShard().membership().list(false, reply)))
        .hasSize(3);
    assertThat(
            nodes
                .<NodeStatus>ask(reply -> witness.node().defaultShard().status(reply))
                .memberType())
        .isEqualTo(MemberType.WITNESS);
  }

  @Test
  void a_witness_stays_one_after_a_restart_and_cannot_be_promoted() {
    witness();
    nodes.stop("n2");
    var again = nodes.start("n2");
    nodes.settle();
    assertThat(again.memberType).isEqualTo(MemberType.WITNESS);
    nodes.put(nodes.leader(), "k");
    nodes.settle();
    assertThat(tables(again)).allMatch(table -> table >= 4);
    assertThatThrownBy(() ->
            nodes.<List<Member>>ask(reply ->
                nodes
                    .leader()
                    .node()
                    .defaultShard()
                    .membership()
                    .promote(again.node().id(), reply)))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.NOT_A_LEARNER));
  }

  @Test
  void a_witness_is_removed_like_other_members() {
    var witness = witness();
    long id = witness.node().id();
    assertThat(
            nodes.<List<Member>>ask(
                reply -> nodes.leader().node().defaultShard().membership().remove(id, reply)))
        .hasSize(2);
    nodes.until("it ends", () -> nodes.refused(witness));
  }

  @Test
  void a_cluster_is_not_recovered_from_a_witness() {
    var witness = witness();
    long cluster = witness.node().cluster();
    nodes.stop("n2");
    var env = nodes.simulation.env("n2");
    assertThatThrownBy(() -> UnsafeRecovery.run(env, CONFIG, cluster, "somebody", _ -> {}))
        .hasMessageContaining("is the directory of a witness");
    nodes.start("n2");
    nodes.settle();
    nodes.put(nodes.leader(), Bytes.of("k").toUtf8());
  }
}
