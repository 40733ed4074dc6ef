package io.concordkv.node;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.members.UserReplication;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// A restore that replaces a keyspace while the cluster is overloaded, lacks a leader, has an open
/// transaction, or holds an upgrade.
final class ObstructedRestoreTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private TestNodes nodes = TestNodes.of(1, NodeConfig.DEFAULT);

  private NodeCalls calls() {
    return NodeCalls.to(nodes, "n0");
  }

  private <T> T call(Consumer<Completion<T>> request) {
    return calls().call(request::accept);
  }

  private HostedShard shard(String keyspace) {
    return calls().replicas(keyspace).getFirst();
  }

  private void change(String keyspace, AuthChange change) {
    calls().<Header>call(reply -> shard(keyspace).accounts().change(change, reply));
  }

  private void enableUsers(String keyspace) {
    change(keyspace, new AuthChange.AddUser("root", PasswordHash.NONE, true));
    change(keyspace, new AuthChange.GrantRole("root", "root"));
    change(keyspace, new AuthChange.Enable());
  }

  /// Stages the current state of a keyspace, and the records of the `later` changes.
  private ClusterDestination staged(String keyspace, RestoreRequest.Users users, Runnable later) {
    var request = new RestoreRequest("backup", 1, keyspace, users, "", "");
    var plan =
        new RestoreDestination.Plan(request.planId(), RestoreDestination.Scope.REPLACE, false, 0);
    return staged(keyspace, plan, later);
  }

  private ClusterDestination staged(String keyspace, RestoreDestination.Plan plan, Runnable later) {
    var link = calls().node().journals();
    var source = new ClusterSource(link, "test", Duration.ofMinutes(1));
    this.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    ClusterCatalog all = call(source::catalog);
    var catalog = all.withKeyspaces(List.of(requireNonNull(all.keyspace(keyspace))));
    long id = shard(keyspace).id();
    JournalSource.BasePart base = call(reply -> source.base(id, Bytes.EMPTY, reply));
    var items = new ArrayList<JournalItem>(List.of(base.piece(), requireNonNull(base.end())));
    later.run();
    items.addAll(
        this.<JournalSource.Records>call(
                reply -> source.records(id, base.piece().position(), reply))
            .records());

    var destination = new ClusterDestination(nodes.one("n0").env(), link, plan);
    call(destination::open);
    this.<Boolean>call(reply -> destination.catalog(catalog, reply));
    this.<Boolean>call(reply -> destination.append(id, items, reply));
    var cut = new ShardPositions(new TreeMap<>(Map.of(id, items.getLast().position())));
    this.<Boolean>call(reply -> destination.commit(cut, reply));
    return destination;
  }

  @Test
  void a_replay_that_exceeds_the_limit_of_pending_requests_skips_no_record() {
    nodes = TestNodes.found(1, NodeConfig.builder().maxPending(4).build());
    var roles = IntStream.range(10, 30).mapToObj(i -> "r" + i).toList();
    var destination =
        staged(
            "default",
            RestoreRequest.Users.SAVED,
            () -> roles.forEach(role -> change("default", new AuthChange.AddRole(role))));
    change("default", new AuthChange.DeleteRole(roles.getLast()));
    this.<Boolean>call(reply -> destination.promote(List.of(), reply));
    assertThat(shard("default").stateMachine().auth().roleNames()).isEqualTo(roles);
  }

  /// The revision of a new cluster that restores, after `delay`, a backup with a recent bump.
  private long revisionRestoredAfter(Duration delay) {
    nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    long bumpMicros = nodes.leader().env().clock().wall().toEpochMilli() * 1000;
    nodes.simulation.runFor(delay);
    var request =
        new RestoreRequest("backup", 1, "default", RestoreRequest.Users.SAVED, "", "")
            .withFloor(ShardJournal.bumped(bumpMicros, 0));
    var plan =
        new RestoreDestination.Plan(request.planId(), RestoreDestination.Scope.REPLACE, true, 0);
    var destination = staged("default", plan, () -> {});
    this.<Boolean>call(reply -> destination.promote(List.of(), reply));
    return shard("default").stateMachine().store().revision();
  }

  @Test
  void a_later_restore_exceeds_an_earlier_one_while_the_backup_is_ahead_of_the_clock() {
    long first = revisionRestoredAfter(Duration.ofMinutes(1));
    assertThat(revisionRestoredAfter(Duration.ofMinutes(2))).isGreaterThan(first + 7_000_000);
  }

  @Test
  void a_held_upgrade_refuses_a_restore_that_would_end_authentication() {
    var rules = new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false);
    nodes = TestNodes.of(1, NodeConfig.builder().members(rules).build());
    nodes.startUpgraded("n0");
    nodes.settle();
    enableUsers("default");
    assertThatThrownBy(() -> staged("default", RestoreRequest.Users.PRESENT, () -> {}))
        .hasMessageContaining("concord upgrade finalize");
    assertThat(shard("default").stateMachine().auth().enabled()).isTrue();
  }

  @Test
  void the_successor_of_a_tenant_without_a_leader_opens_only_with_its_last_users() {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    calls().create("team", KeyspaceSettings.DEFAULT, 0);
    enableUsers("team");
    change("team", new AuthChange.AddUser("left", PasswordHash.NONE, true));
    long replaced = shard("team").id();
    var destination = staged("team", RestoreRequest.Users.PRESENT, () -> {});
    destination.promote(List.of(), Completion.of(_ -> {}, _ -> {}));

    // The cluster pauses after the commit point, which has copied the users for the first time.
    var leader = nodes.leader().node().defaultShard().stateMachine();
    nodes.until(
        "it is decided",
        () -> leader.copies().destination().phase() == DestinationState.Phase.SETTLING);
    NAMES.forEach(name -> nodes.deafen(name, ShardMap.DEFAULT_SHARD));
    change("team", new AuthChange.DeleteUser("left"));
    NAMES.forEach(name -> nodes.deafen(name, replaced));
    nodes.simulation.runFor(Duration.ofSeconds(70));
    assertThat(leader.copies().destination().isRestoring()).isTrue();

    NAMES.forEach(name -> nodes.deafen(name, -1));
    nodes.until(
        "it ends", () -> !shard("default").stateMachine().copies().destination().isRestoring());
    assertThat(shard("team").id()).isNotEqualTo(replaced);
    assertThat(shard("team").stateMachine().auth().userNames()).containsExactly("root");
  }

  /// Stages a `default` with authentication in a cluster without it.
  ///
  /// @param cutsOff whether `n2` then fails
  private ClusterDestination stagedUsers(boolean hasKeyspace, boolean cutsOff) {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    if (hasKeyspace) {
      calls().create("team", KeyspaceSettings.DEFAULT, 0);
    }
    var destination = staged("default", RestoreRequest.Users.SAVED, () -> enableUsers("default"));
    change("default", new AuthChange.Disable());
    if (cutsOff) {
      nodes.kill("n2");
      nodes.settle();
    }
    return destination;
  }

  @Test
  void a_restore_does_not_start_authentication_while_a_member_could_miss_it() {
    var destination = stagedUsers(true, true);

    assertThatThrownBy(() -> this.<Boolean>call(reply -> destination.promote(List.of(), reply)))
        .hasMessageContainingAll("nothing was replaced", "member n2 did not confirm");

    assertThat(shard("default").stateMachine().auth().enabled()).isFalse();
    change("default", new AuthChange.AddRole("accepts-writes"));
  }

  @Test
  void without_further_keyspaces_a_majority_restores_authentication() {
    var destination = stagedUsers(false, true);

    this.<Boolean>call(reply -> destination.promote(List.of(), reply));

    assertThat(shard("default").stateMachine().auth().enabled()).isTrue();
  }

  @Test
  void a_restore_of_authentication_ends_only_after_the_leases_of_members() {
    var destination = stagedUsers(true, false);
    var state = nodes.leader().node().defaultShard().stateMachine();
    destination.promote(List.of(), Completion.of(_ -> {}, _ -> {}));
    nodes.until("authentication is on", () -> state.auth().enabled());

    nodes.simulation.runFor(UserReplication.LEASE);

    assertThat(state.copies().destination().isRestoring()).isTrue();
    nodes.until("it ends", () -> !state.copies().destination().isRestoring());
    assertThat(state.copies().destination().failure()).isEmpty();
  }

  @Test
  void a_member_rules_out_authentication_only_while_no_restore_is_being_completed() {
    nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var node = calls().node();
    var destination = staged("default", RestoreRequest.Users.SAVED, () -> {});
    nodes.until("it rules it out", node.users()::rulesOutAuthentication);

    destination.promote(List.of(), Completion.of(_ -> {}, _ -> {}));

    var copies = node.defaultShard().stateMachine().copies();
    nodes.until(
        "it is being completed",
        () -> copies.destination().phase() != DestinationState.Phase.COPYING);
    nodes.until("it rules it out again", node.users()::rulesOutAuthentication);
    assertThat(copies.destination().isRestoring()).isFalse();
  }

  @Test
  void default_is_replaced_only_after_its_open_transactions() {
    nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    calls().create("other", KeyspaceSettings.DEFAULT, 0);
    var destination = staged("default", RestoreRequest.Users.SAVED, () -> {});
    var part =
        new Operation.GuardedCommit(List.of(), List.of(NodeCalls.put(Bytes.of("k"), 0)), List.of());
    var prepare =
        new Command.Prepare(
            new TransactionId(shard("other").id(), 1000, 1),
            new TransactionRank(Priority.NORMAL, 0, 0, 0),
            part);
    var state = shard("default").stateMachine();
    assertThat(shard("default").steps().propose(prepare, Principal.CLUSTER, _ -> {})).isNull();
    destination.promote(List.of(), Completion.of(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(20));
    assertThat(state.transactions().intents()).hasSize(1);
    assertThat(state.copies().destination().phase()).isEqualTo(DestinationState.Phase.DRAINING);
  }
}
