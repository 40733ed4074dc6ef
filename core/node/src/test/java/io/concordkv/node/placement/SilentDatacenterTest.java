package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.TestNodes;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SilentDatacenterTest {
  @ParameterizedTest
  @CsvSource({"east, true", "north, false"})
  void a_silent_member_is_replaced_only_while_its_datacenter_answers(
      String spareSite, boolean stays) {
    var rules = new MemberRules(true, 1, 0, Duration.ofSeconds(5), null, 0, true);
    var nodes = TestNodes.found(4, NodeConfig.builder().members(rules).build());
    var sites = List.of("east", "west", "north", spareSite);
    for (int i = 0; i < sites.size(); i++) {
      nodes
          .one("n" + i)
          .node()
          .placement()
          .publish(new TreeMap<>(Map.of("datacenter", sites.get(i))));
    }
    nodes.settle();
    var first = nodes.one("n0").node();
    var founders = Stream.of("n0", "n1", "n2").map(name -> nodes.one(name).node().id()).toList();
    TestNodes.create(first, "k", founders, Reply.from(_ -> {}, _ -> {}));
    nodes.settle();
    nodes.kill("n2");
    nodes.simulation.runFor(Duration.ofSeconds(30));
    var shard = Objects.requireNonNull(first.defaultShard().stateMachine().shardMap().shard(2));
    assertThat(shard.placement().contains(founders.getLast())).isEqualTo(stays);
  }
}
