package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static io.concordkv.sim.standby.TwoSites.shard;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.BindingHolder;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.workload.AsUser;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A standby keeps each idempotency key for at least 15 minutes, and not for ever.
@Tag("heavy")
final class StandbyIdempotencyTest {
  private static final String KEYSPACE = "a";

  private final TwoSites sites = new TwoSites(1 << 20);

  private static Operation.Put put(String key) {
    return new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false);
  }

  private static Bytes commitKey(int minute) {
    return new ByteWriter().u64(0).u64(minute).finish();
  }

  /// Sends a commit and a keyed put.
  private void write(SimSite site, int minute, boolean resent) {
    int id = Objects.requireNonNull(SimSite.map(node(site)).keyspace(KEYSPACE)).id();
    var part =
        new CommitRequest.Part(id, Principal.NOBODY, List.of(), List.of(), List.of(put("commit")));
    var request =
        CommitRequest.withoutAge(
            List.of(part), Priority.NORMAL, null, commitKey(minute), resent, 2000);
    sites.<CommitOutcome>ask(reply -> node(site).transactions().commit(request, reply));
    var key = IdempotencyKey.parse(Bytes.of("put-" + minute), IdempotencyKey.FIRST);
    var caller = AsUser.caller(Caller.NOBODY.credentials(), key);
    sites.<Answer<Result>>ask(
        reply -> shard(site, KEYSPACE).write(put("put"), new AsUser<>(reply, caller)));
  }

  private void bind(SimSite site, String name, int fingerprint, long holder, boolean releases) {
    var key =
        IdempotencyKey.parse(Bytes.of(name), IdempotencyKey.FIRST)
            .binding(fingerprint, new BindingHolder(holder, releases));
    var caller = AsUser.caller(Caller.NOBODY.credentials(), key);
    var nothing = new Operation.GuardedCommit(List.of(), List.of(), List.of());
    sites.<Answer<Result>>ask(
        reply -> shard(site, KEYSPACE).write(nothing, new AsUser<>(reply, caller)));
  }

  @Test
  void a_standby_knows_the_holders_of_a_binding_also_from_its_archive() {
    sites.create(sites.east, KEYSPACE);
    sites.follow(sites.west, 0);
    List.of("applied", "rejected").forEach(name -> bind(sites.east, name, 2, 1, false));
    sites.pass(1);
    var results = shard(sites.west, KEYSPACE).stateMachine().transactions();
    for (int minute = 0; minute < 40 && results.results().archive().isEmpty(); minute++) {
      List.of("east0", "west0")
          .forEach(name -> sites.simulation.clock(name).skip(Duration.ofSeconds(58)));
      sites.pass(2);
    }
    assertThat(results.results().archive().isEmpty()).isFalse();
    bind(sites.east, "applied", 2, 2, false);
    bind(sites.east, "applied", 2, 2, true);
    bind(sites.east, "rejected", 2, 1, true);
    sites.pass(2);
    sites.east.stop();
    sites.failover(sites.west, true);

    bind(sites.west, "rejected", 6, 3, false);
    assertThatThrownBy(() -> bind(sites.west, "applied", 6, 3, false))
        .hasMessageContaining(ErrorCode.IDEMPOTENCY_KEY_REUSED.message());
  }

  /// The standby deletes keys every 15 minutes. The cases are before and after such a time.
  @ParameterizedTest
  @ValueSource(ints = {14, 17, 33})
  void a_write_that_is_resent_after_a_failover_applies_once(int minutes) {
    sites.create(sites.east, KEYSPACE);
    sites.follow(sites.west, 0);
    for (int minute = 1; minute <= minutes; minute++) {
      write(sites.east, minute, false);
      sites.pass(1);
      List.of("east0", "west0")
          .forEach(name -> sites.simulation.clock(name).skip(Duration.ofSeconds(58)));
      sites.pass(1);
    }
    sites.east.stop();
    sites.failover(sites.west, true);

    var state = shard(sites.west, KEYSPACE).stateMachine();
    long revision = state.store().revision();
    for (int minute = minutes - 13; minute <= minutes; minute++) {
      write(sites.west, minute, true);
      assertThat(state.store().revision()).as("minute %d", minute).isEqualTo(revision);
    }
    write(sites.west, minutes + 1, false);
    assertThat(state.store().revision()).isEqualTo(revision + 2);
    assertThat(state.transactions().outcome(commitKey(1))).isEqualTo(minutes < 30 ? true : null);
  }
}
