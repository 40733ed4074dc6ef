package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Addition;
import io.concordkv.node.api.Reply;
import io.concordkv.testkit.Gen;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Adds apply exactly once while members crash, shards split, and messages are lost. Clients draw
/// IDs from one key, and transfer between accounts that must not become negative.
final class AddsProperty {
  private static final int CLIENTS = 4;
  private static final int ACCOUNTS = 5;
  private static final int ROUNDS = 8;
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  @Test
  void each_add_applies_once_and_a_single_one_returns_its_own_sum() {
    Gen.check(3, gen -> new Run(gen).check());
  }

  private static final class Run {
    final ShardedBank bank = new ShardedBank(2);
    final Gen gen;
    final List<Long> ids = new ArrayList<>();
    final Map<String, Long> balances = new TreeMap<>();
    int clients = CLIENTS;
    boolean faulty = true;

    Run(Gen gen) {
      this.gen = gen;
    }

    void check() {
      for (int i = 0; i < CLIENTS; i++) {
        next();
      }
      for (int round = 0; round < ROUNDS; round++) {
        disturb();
      }
      faulty = false;
      bank.nodes.until("all commits have ended", () -> clients == 0);
      bank.nodes.simulation.runFor(Duration.ofSeconds(20));

      assertThat(ids.stream().sorted())
          .isNotEmpty()
          .isEqualTo(LongStream.rangeClosed(1, bank.value("id")).boxed().toList());
      assertThat(balances)
          .isNotEmpty()
          .allSatisfy((key, sum) -> assertThat(bank.value(key)).isEqualTo(sum));
      balances.remove("account0");
      assertThat(balances.values()).allMatch(sum -> sum >= 0);
    }

    void disturb() {
      for (var member : ShardedBank.MEMBERS) {
        bank.nodes.one(member).delays =
            (_, frame) ->
                faulty && TransactionTraffic.includes(frame) && gen.below(30) == 0
                    ? Duration.ofMillis(gen.below(4000))
                    : Duration.ZERO;
      }
      if (gen.below(3) == 0) {
        long shard = bank.router().shard(Bytes.of("id")).id();
        bank.node(gen.below(3)).splits().begin(shard, Reply.ofCluster(_ -> {}, _ -> {}));
      }
      runBriefly();
      var victim = ShardedBank.MEMBERS.get(gen.below(3));
      if (gen.flag()) {
        bank.nodes.kill(victim);
        runBriefly();
        bank.nodes.start(victim);
      } else {
        bank.nodes.pause(victim, Duration.ofMillis(gen.below(3000)));
      }
      runBriefly();
    }

    void runBriefly() {
      bank.nodes.simulation.runFor(Duration.ofMillis(gen.below(2000)));
    }

    void next() {
      if (!faulty) {
        clients--;
      } else if (gen.flag()) {
        send(
            bank.adding(new Addition(Bytes.of("id"), 1, Long.MIN_VALUE, Long.MAX_VALUE)),
            committed -> ids.add(committed.sum()));
      } else {
        transfer();
      }
    }

    /// Only the first account may become negative.
    void transfer() {
      int first = gen.below(ACCOUNTS);
      var from = "account" + first;
      var to = "account" + (first + 1 + gen.below(ACCOUNTS - 1)) % ACCOUNTS;
      long amount = 1L + gen.below(9);
      var debit =
          new Addition(Bytes.of(from), -amount, first == 0 ? Long.MIN_VALUE : 0, Long.MAX_VALUE);
      send(
          bank.adding(debit, new Addition(Bytes.of(to), amount, Long.MIN_VALUE, Long.MAX_VALUE)),
          _ -> {
            balances.merge(from, -amount, Long::sum);
            balances.merge(to, amount, Long::sum);
          });
    }

    /// Sends a commit until it has an outcome, and loses some of these.
    void send(CommitRequest request, Consumer<CommitOutcome.Committed> committed) {
      var world = bank.nodes.simulation.world();
      var resend = world.after(PATIENCE, () -> send(request.sentAgain(), committed));
      long late = bank.nodes.simulation.nanos() + PATIENCE.toNanos();
      Consumer<CommitOutcome> ended =
          outcome -> {
            if (bank.nodes.simulation.nanos() < late && !(faulty && gen.below(20) == 0)) {
              resend.cancel();
              if (outcome instanceof CommitOutcome.Committed done) {
                committed.accept(done);
              }
              world.after(Duration.ofMillis(20), this::next);
            }
          };
      bank.node(gen.below(3)).transactions().commit(request, Reply.from(ended, _ -> {}));
    }
  }
}
