package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.command.Command;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.JournalRecords;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.testkit.Repetitions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Replaces `default` and a tenant by states without authentication. At a random step, both enable
/// it; at another one, the member loses power. Authentication that was applied never ends.
final class RestoredUsersProperty {
  private static final List<String> KEYSPACES = List.of("default", "a");

  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite site = sites.east;
  private final ClusterLink link =
      (call, request, reply) -> node(site).journals().send(call, request, reply);
  private final Set<String> enabled = new TreeSet<>();

  @Test
  @Tag("scaled")
  void acknowledged_authentication_holds_at_each_moment() {
    var outcomes = new TreeSet<Integer>();
    int seeds = Repetitions.of(24, 400);
    for (int seed = 0; seed < seeds; seed++) {
      var run = new RestoredUsersProperty();
      run.restore(new SplittableRandom(seed));
      outcomes.add(run.enabled.size());
    }
    assertThat(outcomes).as("changes before, between and after the two stops").contains(0, 1, 2);
  }

  private void restore(SplittableRandom chance) {
    sites.create(site, "a");
    KEYSPACES.forEach(each -> sites.put(site, each, "saved"));
    change(new AuthChange.AddUser("left", PasswordHash.NONE, true));
    var destination = staged();
    KEYSPACES.forEach(each -> sites.put(site, each, "later"));
    change(new AuthChange.DeleteUser("left"));
    change(new AuthChange.AddUser("root", PasswordHash.NONE, true));
    change(new AuthChange.GrantRole("root", "root"));

    boolean early = chance.nextInt(4) == 0;
    if (early) {
      enable();
    }
    destination.promote(List.of(), Completion.of(_ -> {}, _ -> {}));
    sites.until(() -> state().copies().destination().phase() != DestinationState.Phase.COPYING);
    if (!early) {
      passEntries(chance.nextInt(14));
      enable();
    }
    passEntries(chance.nextInt(14));
    site.crash("east0");
    sites.until(() -> site.any().isPresent());
    sites.ask(node(site).keyspaces()::map);
    passEntries(Integer.MAX_VALUE);
    sites.pass(3);

    assertThat(state().copies().destination().failure()).isEmpty();
    for (var each : KEYSPACES) {
      var state = TwoSites.shard(site, each).stateMachine();
      assertThat(state.store().count(Span.prefix(Bytes.EMPTY))).isOne();
      assertThat(state.auth().enabled() || !enabled.contains(each)).isTrue();
      var current = List.of("root");
      var saved = List.of("left", "recorded");
      if (state.auth().enabled()) {
        assertThat(state.auth().userNames()).isEqualTo(current);
      } else if (state().auth().enabled()) {
        // The tenant keeps its users if `default` has closed it before the commit point.
        assertThat(state.auth().userNames()).isIn(current, saved);
      } else {
        assertThat(state.auth().userNames()).isEqualTo(saved);
      }
    }
  }

  private void enable() {
    for (var each : KEYSPACES) {
      var reply = Reply.<Header>from(_ -> enabled.add(each), _ -> {});
      site.store(each)
          .ifPresent(store -> store.shard().accounts().change(new AuthChange.Enable(), reply));
    }
  }

  private ShardStateMachine state() {
    return node(site).defaultShard().stateMachine();
  }

  /// Runs for some entries of shard 1, or to the end of the restore, and checks after each task.
  private void passEntries(int count) {
    long end = state().applied().last().index() + count;
    var on = new TreeSet<String>();
    sites.until(() -> {
      for (var each : KEYSPACES) {
        site.store(each)
            .ifPresent(store -> {
              if (store.shard().stateMachine().auth().enabled()) {
                on.add(each);
              } else {
                assertThat(on).doesNotContain(each);
              }
            });
      }
      return state().applied().last().index() >= end
          || !state().copies().destination().isRestoring();
    });
  }

  private void change(AuthChange change) {
    KEYSPACES.forEach(each ->
        sites.<Header>ask(reply -> TwoSites.shard(site, each).accounts().change(change, reply)));
  }

  /// Stages a base and a record of each shard.
  private ClusterDestination staged() {
    var source = new ClusterSource(link, "test", Duration.ofSeconds(30));
    var request = new RestoreRequest("backup", 1, "", RestoreRequest.Users.PRESENT, "", "");
    var destination =
        new ClusterDestination(
            sites.west.envs().getFirst(),
            link,
            new RestoreDestination.Plan(
                request.planId(), RestoreDestination.Scope.REPLACE, true, 0));
    sites.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    var catalog = sites.call(source::catalog);
    sites.call(destination::open);
    sites.<Boolean>call(reply -> destination.catalog(catalog, reply));
    var cut = new TreeMap<Long, Long>();
    for (long shard : catalog.shardIds()) {
      JournalSource.BasePart base = sites.call(reply -> source.base(shard, Bytes.EMPTY, reply));
      var end = Objects.requireNonNull(base.end());
      var user = new Command.Auth(new AuthChange.AddUser("recorded", PasswordHash.NONE, true));
      var record =
          JournalRecords.of(end.position() + 1, 0, end.revision(), user, ShardPositions.NONE);
      sites.<Boolean>call(
          reply -> destination.append(shard, List.of(base.piece(), end, record), reply));
      cut.put(shard, record.position());
    }
    sites.<Boolean>call(reply -> destination.commit(new ShardPositions(cut), reply));
    return destination;
  }
}
