package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.browse.VersionsQuery;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.requests.KeyspaceReads;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Reads whose callers end their calls while they wait for a worker.
final class CancelledReadsTest {
  private static final Bytes KEY = Bytes.of("k");

  private final List<ErrorCode> failures = new ArrayList<>();

  private <T> Reply<T> cancelled() {
    return new Reply<>() {
      @Override
      public void done(T answer) {
        throw new AssertionError("a cancelled read has run");
      }

      @Override
      public void failed(ConcordException error) {
        failures.add(error.code());
      }

      @Override
      public boolean cancelled() {
        return true;
      }
    };
  }

  @Test
  void they_keep_no_file_of_the_engine_in_use() {
    var simulation = new Simulation(1).withoutFaultSites();
    var shard = new TestShard(simulation, "n");
    for (int i = 0; i < 60; i++) {
      assertThat(shard.change(new Operation.Put(KEY, KEY, 0, false, false, false))).isNull();
    }
    simulation.runFor(Duration.ofSeconds(5));
    assertThat(shard.engine.files()).hasSize(1);
    int files = shard.env.files().list("state").size();
    var reads =
        new KeyspaceReads(
            shard.env, NodeConfig.DEFAULT, KeyspaceDescriptor.DEFAULT.id(), shard.state(), _ -> {});
    var old = RangeQuery.of(Span.of(KEY)).at(2);

    reads.range(old, true, cancelled());
    reads.commit(
        new Operation.GuardedCommit(List.of(), List.of(new Operation.Range(old)), List.of()),
        true,
        cancelled());
    reads.browse(new VersionsQuery(KEY, 0, 1, true), true, cancelled());
    var empty = shard.engine.replacement();
    empty.seal();
    shard.engine.replaceWith(empty, 100, () -> {});
    simulation.runFor(Duration.ofSeconds(5));

    assertThat(failures).hasSize(3).containsOnly(ErrorCode.CANCELED);
    assertThat(shard.env.files().list("state")).hasSize(files - 1);
  }
}
