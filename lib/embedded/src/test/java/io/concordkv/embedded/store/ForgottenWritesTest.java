package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.StoreConfigs;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.access.SharedViews;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// A store records writes for the detection of conflicts only while a transaction may need them.
final class ForgottenWritesTest {
  private final Simulation simulation = new Simulation(1);
  private final Env env = simulation.env("n", failure -> fail("the store failed", failure));
  private final SharedViews views =
      new SharedViews(new LoopCalls(false), env.loop(), IllegalStateException::new);
  private final Store store = Store.open(env, StoreConfigs.of(Options.DEFAULT), null, views);

  private Outcome commit(ValidationSet validation) {
    var outcomes = new ArrayList<Outcome>();
    var batch = new WriteBatch().put(Bytes.of("written"), Bytes.EMPTY);
    store.submit(
        new PendingCommit(
            batch, validation, PendingCommit.NO_TRANSACTION, Map.of(), outcomes::add));
    simulation.runUntil(() -> !outcomes.isEmpty(), Duration.ofMinutes(1));
    return outcomes.getFirst();
  }

  private void write(int commits) {
    IntStream.range(0, commits).forEach(_ -> commit(ValidationSet.NONE));
  }

  private Outcome commitOf(SharedView reader) {
    return commit(new ValidationSet(reader.sequence, List.of(Bytes.of("read")), List.of()));
  }

  @Test
  void writes_before_the_oldest_open_view_are_forgotten() {
    views.openTransactions.incrementAndGet();
    var first = views.latest.acquire();
    write(300);
    var second = views.latest.acquire();
    write(300);
    assertThat(commitOf(first)).isInstanceOf(Outcome.Done.class);

    first.release();
    write(300);
    assertThat(commitOf(second)).isInstanceOf(Outcome.Done.class);
    assertThat(commitOf(first)).asString().contains("too old");
  }

  @Test
  void an_idle_store_forgets_all_writes_after_the_last_transaction() {
    views.openTransactions.incrementAndGet();
    var reader = views.latest.acquire();
    write(1);
    simulation.runFor(Duration.ofSeconds(3));
    assertThat(commitOf(reader)).isInstanceOf(Outcome.Done.class);

    views.openTransactions.decrementAndGet();
    simulation.runFor(Duration.ofSeconds(3));
    assertThat(commitOf(reader)).asString().contains("too old");
  }
}
