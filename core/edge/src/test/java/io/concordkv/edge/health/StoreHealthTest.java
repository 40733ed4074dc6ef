package io.concordkv.edge.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.SilentTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class StoreHealthTest {
  private final Simulation simulation = new Simulation(1).withoutFaultSites();

  @Test
  void a_member_that_loads_a_base_is_alive_but_not_ready() {
    var urls = List.of("http://n:2380");
    var shard =
        Node.open(
                simulation.env("n"),
                NodeConfig.DEFAULT,
                Bootstrap.founder("n", "token", new TreeMap<>(Map.of("n", urls)), urls),
                (_, _, _) -> new SilentTransport())
            .defaultShard();
    var health = new StoreHealth(shard);
    simulation.runFor(Duration.ofSeconds(3));
    assertThat(problem(health, KeyspaceHealth.HEALTH)).isEmpty();

    List<JournalItem> first =
        List.of(new JournalItem.BasePiece(1, 0, List.of(), new ByteWriter().varint(1).finish()));
    shard.submit(new JournalCommand.Stage(1, true, 0, first), () -> {}, _ -> {});
    shard.submit(new JournalCommand.Replay(0, first), () -> {}, _ -> {});
    simulation.runFor(Duration.ofSeconds(1));

    assertThat(problem(health, KeyspaceHealth.SERIALIZABLE_READ)).isEmpty();
    assertThat(problem(health, KeyspaceHealth.SERIALIZABLE_HEALTH)).isEmpty();
    assertThat(problem(health, KeyspaceHealth.LINEARIZABLE_READ)).contains("loads a copy");
    assertThat(problem(health, KeyspaceHealth.HEALTH)).contains("loads a copy");
  }

  private String problem(StoreHealth health, String check) {
    var problems = new ArrayList<String>();
    health.check(check, problems::add);
    assertThat(simulation.runUntil(() -> !problems.isEmpty(), Duration.ofSeconds(1))).isTrue();
    return problems.getFirst();
  }
}
