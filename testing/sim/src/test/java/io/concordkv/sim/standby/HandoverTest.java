package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.ids;
import static io.concordkv.sim.standby.TwoSites.node;
import static io.concordkv.sim.standby.TwoSites.serves;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.ScheduleChange;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.standby.Standby;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("heavy")
class HandoverTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  /// Delays the responses that a site gets.
  private void delay(SimSite site, int millis) {
    site.tamper =
        link ->
            (call, request, reply) ->
                link.send(
                    call,
                    request,
                    reply.after(answer ->
                        site.envs()
                            .getFirst()
                            .loop()
                            .after(Duration.ofMillis(millis), () -> reply.done(answer))));
  }

  private void forbidTwoPrimaries() {
    sites.simulation.observe(() -> {
      if (serves(east) && serves(west)) {
        throw new AssertionError("both clusters serve");
      }
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1500, 2900, 8000})
  void a_late_answer_does_not_prolong_the_fence(int millis) {
    sites.follow(west, 3);
    forbidTwoPrimaries();
    delay(east, millis);
    sites.pass(2);
    east.mute = true;
    west.tamper =
        _ ->
            (_, _, reply) ->
                west.envs()
                    .getFirst()
                    .loop()
                    .post(() -> reply.failed(new ConcordException(ErrorCode.TIMEOUT)));
    sites.failover(west, false);
    sites.pass(10);
    assertThat(serves(west)).isTrue();
  }

  enum Trouble {
    PRIMARY_STOPS,
    STANDBY_STOPS,
    PRIMARY_PAUSES,
    STANDBY_PAUSES,
    LINK_FAILS,
    LATE_ANSWERS,
    NEW_KEYSPACE
  }

  private void cause(Trouble trouble, List<String> keyspaces) {
    switch (trouble) {
      case PRIMARY_STOPS -> east.crash("east0");
      case STANDBY_STOPS -> west.crash("west0");
      case PRIMARY_PAUSES -> east.envs().getFirst().pause(Duration.ofSeconds(12));
      case STANDBY_PAUSES -> west.envs().getFirst().pause(Duration.ofSeconds(12));
      case LINK_FAILS -> {
        east.mute = true;
        sites.simulation.world().after(Duration.ofSeconds(12), () -> east.mute = false);
      }
      case LATE_ANSWERS -> List.of(east, west).forEach(site -> delay(site, 2000));
      case NEW_KEYSPACE ->
          node(east)
              .keyspaces()
              .create("a", PairClients.SETTINGS, Reply.from(_ -> keyspaces.add("a"), _ -> {}));
    }
  }

  static Stream<Arguments> steps() {
    return Stream.of(
            PairRole.SWITCHING,
            PairRole.DRAINING,
            PairRole.SEALED,
            PairRole.STANDBY,
            PairRole.PROMOTING)
        .flatMap(step -> Stream.of(Trouble.values()).map(each -> Arguments.of(step, each)));
  }

  @ParameterizedTest
  @MethodSource("steps")
  void a_disturbed_switchover_ends_with_one_primary_and_all_writes(PairRole step, Trouble trouble) {
    sites.follow(west, 3);
    var histories = ids(east);
    var acknowledged = new ArrayList<String>();
    var keyspaces = new ArrayList<>(List.of("default"));
    for (int i = 0; i < 60; i++) {
      var put = new Operation.Put(Bytes.of("k" + i), Bytes.EMPTY, 0, false, false, false);
      sites
          .simulation
          .world()
          .after(
              Duration.ofMillis(5L * i * i),
              () ->
                  Stream.of(east, west)
                      .flatMap(site -> site.nodes().stream())
                      .forEach(node ->
                          node.defaultShard()
                              .write(
                                  put,
                                  Reply.from(_ -> acknowledged.add(put.key().toUtf8()), _ -> {}))));
    }
    forbidTwoPrimaries();
    node(west).standby().switchover(Reply.from(_ -> {}, _ -> {}));
    var acting = step == PairRole.SWITCHING || step == PairRole.PROMOTING ? west : east;
    sites.until(() -> acting.is(pair -> pair.role() == step));
    cause(trouble, keyspaces);
    sites.pass(20);
    sites.until(() -> serves(east) || serves(west));
    var primary = serves(east) ? east : west;
    assertThat(sites.keys(primary, "default")).isNotEmpty().containsAll(acknowledged);
    assertThat(TwoSites.names(primary)).containsAll(keyspaces);
    assertThat(histories.withHistoriesOf(ids(primary))).isEqualTo(histories);
    assertThat(primary.other().is(pair -> pair.role() == PairRole.STANDBY)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup/promotion", "backup/opened", "standby/step"})
  void a_failover_that_is_stopped_still_waits_for_the_fence(String step) {
    sites.put(east, "default", "k");
    sites.follow(west, 20);
    forbidTwoPrimaries();
    east.mute = true;
    var first = west.envs().getFirst();
    first.atMark(step, () -> sites.simulation.world().post(() -> west.crash("west0")));
    node(west).standby().failover(false, false, Reply.from(_ -> {}, _ -> {}));
    sites.until(() -> !first.alive() && serves(west));
    assertThat(sites.keys(west, "default")).containsExactly("k");
    assertThat(ids(west).lineage()).isNotEqualTo(ids(east).lineage());
  }

  @Test
  void a_primary_that_an_older_release_has_detached_without_a_response_warns() {
    var stored = ClusterCopies.row(PairState.of(PairRole.ALONE, 1, 1, "west", 0, 3000));
    sites.<Boolean>call(
        reply -> node(east).journals().context().update(() -> List.of(stored), reply));
    assertThat(node(east).standby().warnings())
        .singleElement()
        .asString()
        .contains("both clusters would serve");
  }

  @Test
  void a_detached_primary_stops_when_it_hears_of_a_failover() {
    sites.follow(west, 3);
    east.mute = true;
    sites.detach(east, Standby.Consent.STANDBY_IS_STOPPED);
    sites.put(east, "default", "lost");
    sites.failover(west, false);
    east.mute = false;
    sites.until(() -> east.is(pair -> pair.role() == PairRole.FENCED));
    Standby.Loss loss = sites.ask(reply -> node(east).standby().lost(10, reply));
    assertThat(loss.keyspaces()).containsExactly("default");
  }

  @Test
  void a_standby_names_the_histories_of_its_primary_only_with_their_content() {
    sites.put(east, "default", "k");
    var discarded = ids(west);
    west.tamper =
        link ->
            (call, request, reply) ->
                link.send(call, call == ClusterCall.BASE ? Bytes.EMPTY : request, reply);
    sites.run(
        west,
        (standby, reply) ->
            standby.follow("east", Duration.ZERO, Set.of(Standby.Consent.DISCARD), reply));
    sites.pass(5);
    assertThat(ids(west).defaultHistory())
        .isNotIn(discarded.defaultHistory(), ids(east).defaultHistory());
    assertThat(ids(west).lineage()).isNotIn(discarded.lineage(), ids(east).lineage());
    assertThat(sites.run(east, Standby::status).problem()).startsWith("west reports:");
    west.tamper = link -> link;
    sites.until(() -> ids(west).equals(discarded.withHistoriesOf(ids(east))));
    assertThat(node(west).defaultShard().stateMachine().store().revision()).isEqualTo(2);
  }

  @Test
  void a_new_primary_without_the_schedule_of_the_old_one_warns() {
    sites.follow(west, 0);
    sites.<Boolean>call(reply ->
        node(east)
            .defaultShard()
            .submit(
                new ScheduleChange.Put(BackupSchedule.usual("t", 1)),
                () -> reply.done(true),
                reply::failed));
    sites.run(east, Standby::switchover);
    assertThat(node(east).standby().warnings().toString())
        .contains("west has no backup schedule, so no backups");
    sites.pass(3);
    sites.run(east, Standby::switchover);
    east.stop();
    west.crash("west0");
    sites.pass(5);
    sites.failover(west, true);
    assertThat(node(west).standby().warnings().toString())
        .contains("this cluster has no backup schedule, so no backups");
  }
}
