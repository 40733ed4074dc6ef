package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.standby.Standby;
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
}
