package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.memory.MemoryNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Counts the file reads of lists on a node whose values are in value files, which bypass the block
/// cache.
final class RepeatedListTest {
  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private int fileReads;

  private <T> T ask(Consumer<Reply<T>> request) {
    var responses = new ArrayList<T>();
    request.accept(
        Reply.from(
            responses::add,
            failure -> {
              throw failure;
            }));
    assertThat(simulation.runUntil(() -> !responses.isEmpty(), Duration.ofMinutes(1))).isTrue();
    return responses.getFirst();
  }

  private Node start() {
    var env = simulation.env("n");
    var config =
        NodeConfig.builder()
            .lsm(LsmOptions.of(Map.of("memtable-bytes", "64KiB")))
            .background(BackgroundLimits.builder().scrubBytesPerSecond(0).build())
            .build();
    var members = new TreeMap<>(Map.of("n", List.of("http://n:2380")));
    var bootstrap = Bootstrap.founder("n", "t", members, List.of("http://n"));
    var network = new MemoryNetwork();
    Supplier<Node> open =
        () -> Node.open(env, config, bootstrap, (self, _, _) -> network.open(self, env.loop()));
    return ask(reply -> env.loop().post(() -> reply.done(open.get())));
  }

  private Result list(Node node, boolean inTransaction) {
    var all = RangeQuery.of(Span.prefix(Bytes.of("key")));
    var commit =
        new Operation.GuardedCommit(List.of(), List.of(new Operation.Range(all)), List.of());
    var shard = node.defaultShard();
    fileReads = 0;
    return inTransaction
        ? this.<Answer<Result>>ask(reply -> shard.readSerializable(commit, reply)).value()
        : this.<Answer<Result.Ranged>>ask(reply -> shard.range(all, false, reply)).value();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void only_the_first_list_reads_files(boolean inTransaction) {
    var node = start();
    for (int i = 0; i < 50; i++) {
      var put =
          new Operation.Put(
              Bytes.of("key" + i), Bytes.of(i + "v".repeat(5000)), 0, false, false, false);
      Answer<Result> _ = ask(reply -> node.defaultShard().write(put, reply));
    }
    simulation.runFor(Duration.ofSeconds(5));
    simulation.disk("n").watch((_, _, _) -> fileReads++);

    var first = list(node, inTransaction);
    assertThat(fileReads).isGreaterThan(25);
    assertThat(list(node, inTransaction)).isEqualTo(first);
    assertThat(fileReads).isZero();
  }
}
