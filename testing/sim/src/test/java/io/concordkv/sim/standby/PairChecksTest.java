package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.standby.Standby;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import org.junit.jupiter.api.Test;

/// `standby verify` and `standby lost` cover all keyspaces, also those that the standby lacks.
final class PairChecksTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  private List<Standby.Comparison> verify() {
    return sites.ask(node(west).standby()::verify);
  }

  private Standby.Loss lost() {
    return sites.ask(reply -> node(east).standby().lost(10, reply));
  }

  @Test
  void verify_fails_while_the_standby_lacks_writes() {
    sites.create(east, "a");
    sites.follow(west, 0);
    west.starvedShard = TwoSites.shard(east, "a").id();
    sites.pass(1);
    sites.put(east, "a", "k");
    assertThatThrownBy(this::verify).hasMessageContaining("lacks changes of a.");

    west.starvedShard = 0;
    sites.pass(20);
    assertThat(verify()).hasSize(2).allMatch(Standby.Comparison::equal);
  }

  @Test
  void verify_waits_for_a_new_keyspace_and_the_latest_write() {
    sites.follow(west, 0);
    sites.create(east, "a");
    long revision = sites.put(east, "a", "k");
    assertThat(verify().getLast())
        .extracting("keyspace", "revision", "equal")
        .containsExactly("a", revision, true);
  }

  @Test
  void lost_lists_drops_and_settings() {
    List.of("closed", "dropped", "same").forEach(name -> sites.create(east, name));
    sites.follow(west, 0);
    west.mute = true;
    east.mute = true;
    sites.<ShardMap>ask(reply ->
        node(east).keyspaces().alter("closed", settings -> settings.withClosed(true), reply));
    sites.<ShardMap>ask(reply -> node(east).keyspaces().drop("dropped", reply));
    sites.failover(west, true);
    sites.create(west, "later");
    west.mute = false;
    east.mute = false;
    sites.until(() -> east.is(pair -> pair.role() == PairRole.FENCED));

    var loss = lost();
    assertThat(loss.changes())
        .extracting(each -> each.keyspace() + ": " + each.summary())
        .containsExactly(
            "closed: settings or declarations differ from those in west",
            "dropped: drop or replacement of the keyspace");
    assertThat(loss.total()).isEqualTo(2);
    assertThat(loss.keyspaces()).isEmpty();

    west.stop();
    assertThat(lost().keyspaces()).containsExactly("drops and settings (west does not respond)");
  }

  @Test
  void lost_names_a_shard_without_a_copied_change_to_compare() {
    List.of("idle", "busy").forEach(name -> sites.create(east, name));
    sites.put(east, "idle", "k");
    sites.follow(west, 0);
    sites.put(east, "default", "k");
    sites.put(east, "busy", "k");
    sites.pass(3);
    failOver(() -> sites.put(east, "idle", "late"));

    var loss = lost();
    assertThat(loss.changes()).extracting(Standby.LostChange::summary).containsExactly("put late");
    assertThat(loss.unverified()).containsExactly("idle");
  }

  @Test
  void lost_names_a_shard_whose_journal_lacks_the_last_copied_change() {
    sites.follow(west, 0);
    sites.put(east, "default", "k");
    sites.pass(3);
    failOver(() -> {});
    assertThat(lost().unverified()).isEmpty();

    var shard = node(east).defaultShard();
    sites.<Boolean>ask(reply ->
        shard.submit(
            new JournalCommand.Trim(shard.stateMachine().journal().position()),
            () -> reply.done(true),
            reply::failed));
    assertThat(lost().unverified()).containsExactly("default");
  }

  private void failOver(Runnable lostWrites) {
    west.mute = true;
    east.mute = true;
    lostWrites.run();
    sites.failover(west, true);
    west.mute = false;
    east.mute = false;
    sites.until(() -> east.is(pair -> pair.role() == PairRole.FENCED));
  }

  private void write(Mutation change) {
    sites.<Answer<Result>>ask(reply -> node(east).defaultShard().write(change, reply));
  }

  private static Operation.Put put(String key, int bytes) {
    return new Operation.Put(Bytes.of(key), Bytes.wrap(new byte[bytes]), 0, false, false, false);
  }

  /// The first size fills a read, and the second one is not read twice.
  @Test
  void a_standby_continues_after_a_large_record() {
    sites.follow(west, 0);
    for (int bytes : List.of(2000, 2000, 20_000, 1)) {
      write(put("k", bytes));
      sites.pass(2);
    }
    assertThat(verify()).singleElement().extracting("revision", "equal").containsExactly(5L, true);
  }

  private static Bytes withOtherValue(Bytes answer) {
    var text = new String(answer.toArray(), StandardCharsets.ISO_8859_1);
    return Bytes.wrap(text.replace("vvvv", "wwww").getBytes(StandardCharsets.ISO_8859_1));
  }

  @Test
  void verify_finds_a_value_that_differs() {
    sites.follow(west, 0);
    west.tamper =
        link ->
            (call, request, reply) ->
                link.send(call, request, reply.after(answer -> reply.done(withOtherValue(answer))));
    sites.put(east, "default", "k");
    assertThat(verify()).map(Standby.Comparison::equal).containsExactly(false);
  }

  @Test
  void verify_repeats_a_comparison_that_a_compaction_has_overtaken() {
    sites.follow(west, 0);
    write(put("k", 1));
    write(put("k", 2));
    var compact = new ArrayDeque<>(List.of(new Mutation.Compact(3)));
    west.tamper =
        link ->
            (call, request, reply) -> {
              if (call == ClusterCall.HASH && !compact.isEmpty()) {
                node(east)
                    .defaultShard()
                    .write(
                        compact.remove(),
                        Reply.from(_ -> link.send(call, request, reply), reply::failed));
              } else {
                link.send(call, request, reply);
              }
            };
    assertThat(verify()).map(Standby.Comparison::equal).containsExactly(true);
  }

  @Test
  void lost_lists_each_kind_of_change() {
    sites.follow(west, 0);
    failOver(() -> {
      write(new Operation.GuardedCommit(List.of(), List.of(put("a", 1)), List.of(put("b", 1))));
      write(new Operation.DeleteRange(Span.prefix(Bytes.of("a")), false));
      write(new Mutation.GrantLease(10, 600));
      write(new Mutation.RevokeLease(10));
      write(new Mutation.Compact(2));
      sites.<Header>ask(
          reply -> node(east).defaultShard().accounts().change(new AuthChange.AddRole("r"), reply));
    });
    assertThat(lost().changes())
        .extracting(Standby.LostChange::summary)
        .containsExactly(
            "txn put a, else put b",
            "delete from a",
            "grant lease a",
            "revoke lease a",
            "compact 2",
            "users: AddRole");
  }
}
