package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.access.UserAccounts.Login;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/// Users, sessions and permissions in a cluster.
final class UsersTest {
  private static final Caller ROOT = AsUser.certificate("root");
  private static final Caller ALICE = AsUser.certificate("alice");
  private static final Span LETTER_A = Span.prefix(Bytes.of("a"));

  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  private void change(One at, Caller caller, AuthChange change) {
    Header _ =
        nodes.ask(reply ->
            at.node()
                .defaultShard()
                .accounts()
                .change(
                    change,
                    new AsUser<>(
                        Reply.from(
                            header -> reply.done(new Answer<>(header, header)), reply::failed),
                        caller)));
  }

  /// Creates `root` and `alice`, who may write keys that begin with an a, and enables permissions.
  private void enable(One at) {
    for (var change :
        List.of(
            new AuthChange.AddUser("root", PasswordHash.NONE, false),
            new AuthChange.GrantRole("root", "root"),
            new AuthChange.AddUser("alice", PasswordHash.NONE, false),
            new AuthChange.AddRole("writer"),
            new AuthChange.GrantPermission(
                "writer", new RolePermission(RolePermission.READ_WRITE, LETTER_A)),
            new AuthChange.GrantRole("alice", "writer"),
            new AuthChange.Enable())) {
      change(at, Caller.NOBODY, change);
    }
  }

  private String login(One at, String user) {
    var account = new ArrayList<Login>();
    at.node()
        .defaultShard()
        .accounts()
        .account(
            user,
            Reply.from(
                account::add,
                error -> {
                  throw error;
                }));
    nodes.until("the account is found", () -> !account.isEmpty());
    return nodes.ask(reply ->
        at.node().defaultShard().accounts().login(account.getFirst(), "secret" + user, reply));
  }

  private void put(One at, Caller caller, String key, long lease) {
    var put = new Operation.Put(Bytes.of(key), Bytes.of("v"), lease, false, false, false);
    Result _ = nodes.ask(reply -> at.node().defaultShard().write(put, new AsUser<>(reply, caller)));
  }

  private long count(One at, Caller caller, Span span) {
    return nodes
        .<Result.Ranged>ask(reply ->
            at.node().defaultShard().range(RangeQuery.of(span), true, new AsUser<>(reply, caller)))
        .count();
  }

  private static void refused(ErrorCode code, ThrowingCallable request) {
    assertThatThrownBy(request)
        .isInstanceOfSatisfying(
            ConcordException.class, refusal -> assertThat(refusal.code()).isEqualTo(code));
  }

  @Test
  void a_bound_certificate_is_a_user_only_in_the_keyspace_with_its_id() {
    var at = nodes.follower();
    enable(at);

    put(at, AsUser.bound(1, "root"), "k", 0);
    refused(ErrorCode.USER_EMPTY, () -> put(at, AsUser.bound(2, "root"), "k", 0));
  }

  @Test
  void a_login_is_valid_on_every_member_at_once() {
    enable(nodes.leader());
    for (var member : List.of("n0", "n1", "n2")) {
      var token = AsUser.token(login(nodes.leader(), "alice"));
      put(nodes.one(member), token, "a" + member, 0);
      assertThat(count(nodes.one(member), token, LETTER_A)).isPositive();
      refused(ErrorCode.PERMISSION_DENIED, () -> put(nodes.one(member), token, "b", 0));
      change(nodes.leader(), ROOT, new AuthChange.ChangePassword("alice", PasswordHash.NONE));
      refused(ErrorCode.INVALID_AUTH_TOKEN, () -> put(nodes.leader(), token, "a", 0));
    }
  }

  @Test
  void a_session_ends_after_a_time_without_use() {
    enable(nodes.leader());
    var leader = nodes.leader();
    leader.node().defaultShard().access().expireSessionsAfter(Duration.ofSeconds(10));
    var token = AsUser.token(login(leader, "alice"));
    for (int i = 0; i < 5; i++) {
      nodes.simulation.runFor(Duration.ofSeconds(8));
      assertThat(count(leader, token, LETTER_A)).isZero();
    }
    nodes.simulation.runFor(Duration.ofSeconds(12));
    refused(ErrorCode.INVALID_AUTH_TOKEN, () -> count(leader, token, LETTER_A));
  }

  @Test
  void a_replayed_login_keeps_its_age() {
    enable(nodes.leader());
    nodes.settle();
    nodes.leader().node().defaultShard().access().expireSessionsAfter(Duration.ofSeconds(30));
    var ended = AsUser.token(login(nodes.leader(), "alice"));
    nodes.simulation.runFor(Duration.ofSeconds(31));
    var living = AsUser.token(login(nodes.leader(), "root"));
    nodes.settle();
    for (var name : List.of("n0", "n1", "n2")) {
      // The member returns with the longer default time for sessions.
      nodes.kill(name);
      nodes.start(name);
      nodes.settle();
      assertThat(count(nodes.one(name), living, LETTER_A)).isZero();
      refused(ErrorCode.INVALID_AUTH_TOKEN, () -> count(nodes.one(name), ended, LETTER_A));
    }
  }

  @Test
  void users_survive_a_restart_and_reach_new_members_by_snapshot() {
    nodes = TestNodes.found(3, MembershipTest.SMALL_LOG);
    enable(nodes.leader());
    for (int i = 0; i < 60; i++) {
      put(nodes.leader(), ALICE, "a" + i, 0);
    }
    nodes.settle();
    assertThat(nodes.leader().node().defaultShard().replica().status().first())
        .as("the log is trimmed")
        .isGreaterThan(9);
    nodes.<Object>ask(reply ->
        nodes
            .leader()
            .node()
            .defaultShard()
            .membership()
            .add(
                List.of(TestNodes.url("n3")),
                io.concordkv.node.command.MemberType.LEARNER,
                Reply.from(
                    answer -> reply.done(new Answer<>(answer.header(), answer.value())),
                    reply::failed)));
    var fourth = nodes.join("n3", nodes.leader());
    nodes.settle();
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.stop(name);
      nodes.start(name);
      nodes.settle();
    }

    for (var one : List.of(fourth, nodes.one("n0"), nodes.one("n1"), nodes.one("n2"))) {
      assertThat(count(one, ALICE, LETTER_A)).isEqualTo(60);
      refused(ErrorCode.PERMISSION_DENIED, () -> count(one, ALICE, Span.of(Bytes.of("b"))));
      refused(ErrorCode.USER_EMPTY, () -> count(one, Caller.NOBODY, LETTER_A));
      assertThat(one.node().defaultShard().stateMachine().auth().revision())
          .isEqualTo(nodes.leader().node().defaultShard().stateMachine().auth().revision());
    }
  }

  @Test
  void sessions_end_on_a_member_that_catches_up_by_snapshot_because_it_may_hide_a_logout() {
    nodes = TestNodes.found(3, MembershipTest.SMALL_LOG);
    enable(nodes.leader());
    nodes.settle();
    var late = nodes.follower();
    var token = AsUser.token(login(nodes.leader(), "alice"));
    assertThat(count(late, token, LETTER_A)).isZero();
    long known = late.node().defaultShard().stateMachine().applied().last().index();
    late.mute = true;
    late.deaf = true;
    var accounts = nodes.leader().node().defaultShard().accounts();
    new NodeCalls(nodes, nodes.leader().node()).<Header>call(token, accounts::logOut);
    for (int i = 0; i < 60; i++) {
      put(nodes.leader(), ALICE, "a" + i, 0);
    }
    assertThat(nodes.leader().node().defaultShard().replica().status().first())
        .as("the late member needs a snapshot")
        .isGreaterThan(known + 1);
    late.mute = false;
    late.deaf = false;
    nodes.settle();

    assertThat(count(late, AsUser.token(login(late, "root")), LETTER_A)).isEqualTo(60);
    refused(ErrorCode.INVALID_AUTH_TOKEN, () -> count(late, token, LETTER_A));
  }

  @Test
  void a_snapshot_ends_the_sessions_from_before_a_time_without_authentication() {
    nodes = TestNodes.found(3, MembershipTest.SMALL_LOG);
    enable(nodes.leader());
    var token = AsUser.token(login(nodes.leader(), "alice"));
    var late =
        behind(() -> {
          change(nodes.leader(), ROOT, new AuthChange.Disable());
          change(nodes.leader(), ROOT, new AuthChange.Enable());
          IntStream.range(0, 60).forEach(i -> put(nodes.leader(), ALICE, "a" + i, 0));
        });
    nodes.settle();
    refused(ErrorCode.INVALID_AUTH_TOKEN, () -> count(late, token, LETTER_A));
  }

  @Test
  void a_write_has_the_permissions_at_its_place_in_the_log() {
    enable(nodes.leader());
    var leader = nodes.leader().node();
    var outcomes = new ArrayList<String>();
    var put = new Operation.Put(Bytes.of("a"), Bytes.of("v"), 0, false, false, false);
    for (int i = 0; i < 3; i++) {
      if (i == 1) {
        leader
            .defaultShard()
            .accounts()
            .change(
                new AuthChange.RevokePermission("writer", LETTER_A),
                new AsUser<>(Reply.from(_ -> {}, _ -> {}), ROOT));
      }
      leader
          .defaultShard()
          .write(
              put,
              new AsUser<>(
                  Reply.from(_ -> outcomes.add("done"), error -> outcomes.add(error.code().name())),
                  ALICE));
    }
    nodes.until("all are answered", () -> outcomes.size() == 3);

    assertThat(outcomes).containsExactly("done", "PERMISSION_DENIED", "PERMISSION_DENIED");
  }

  @Test
  void an_expired_lease_ends_without_a_request() {
    enable(nodes.leader());
    var granted =
        (Result.Granted)
            nodes.<Result>ask(reply ->
                nodes.leader().node().defaultShard().grantLease(0, 5, new AsUser<>(reply, ALICE)));
    put(nodes.leader(), ALICE, "a", granted.id());
    nodes.until("it ends", () -> count(nodes.leader(), ALICE, LETTER_A) == 0);
    refused(ErrorCode.LEASE_NOT_FOUND, () -> put(nodes.leader(), ALICE, "a", granted.id()));
  }

  @Test
  void a_lease_with_foreign_keys_can_neither_be_used_nor_ended() {
    enable(nodes.leader());
    var granted =
        (Result.Granted)
            nodes.<Result>ask(reply ->
                nodes
                    .leader()
                    .node()
                    .defaultShard()
                    .grantLease(0, 600, new AsUser<>(reply, ALICE)));
    put(nodes.leader(), ROOT, "b", granted.id());
    var revoke = new io.concordkv.mvcc.Mutation.RevokeLease(granted.id());

    refused(ErrorCode.PERMISSION_DENIED, () -> put(nodes.leader(), ALICE, "a", granted.id()));
    refused(
        ErrorCode.PERMISSION_DENIED,
        () ->
            nodes.<Result>ask(reply ->
                nodes.leader().node().defaultShard().write(revoke, new AsUser<>(reply, ALICE))));
    refused(
        ErrorCode.PERMISSION_DENIED,
        () ->
            nodes.<Long>ask(reply ->
                nodes
                    .leader()
                    .node()
                    .defaultShard()
                    .keepAlive(granted.id(), new AsUser<>(reply, ALICE))));
  }

  /// Grants a lease to `alice` and attaches one of her keys.
  private void lease(long id) {
    nodes.<Result>ask(reply ->
        nodes.leader().node().defaultShard().grantLease(id, 600, new AsUser<>(reply, ALICE)));
    put(nodes.leader(), ALICE, "a", id);
  }

  /// Runs `change` while one follower hears nothing. Returns the follower, still behind.
  private One behind(Runnable change) {
    nodes.settle();
    var follower = nodes.follower();
    long applied = follower.node().defaultShard().stateMachine().applied().last().index();
    follower.deaf = true;
    change.run();
    follower.deaf = false;
    assertThat(follower.node().defaultShard().stateMachine().applied().last().index())
        .isEqualTo(applied);
    return follower;
  }

  private long keepAlive(One at, long lease) {
    return nodes.<Long>ask(
        reply -> at.node().defaultShard().keepAlive(lease, new AsUser<>(reply, ALICE)));
  }

  private LeaseState timeToLive(One at, long lease) {
    return nodes.ask(
        reply -> at.node().defaultShard().timeToLive(lease, true, new AsUser<>(reply, ALICE)));
  }

  @Test
  void a_member_behind_the_leader_knows_the_foreign_keys_of_a_lease() {
    enable(nodes.leader());
    lease(7);
    var late = behind(() -> put(nodes.leader(), ROOT, "b", 7));
    refused(ErrorCode.PERMISSION_DENIED, () -> keepAlive(late, 7));

    lease(8);
    var again = behind(() -> put(nodes.leader(), ROOT, "b", 8));
    refused(ErrorCode.PERMISSION_DENIED, () -> timeToLive(again, 8));

    var better = behind(() -> put(nodes.leader(), ROOT, "b", 0));
    assertThat(keepAlive(better, 8)).isEqualTo(600);
  }

  @Test
  void a_member_behind_the_leader_decides_about_a_lease_by_the_latest_permissions() {
    enable(nodes.leader());
    lease(7);
    var permission = new RolePermission(RolePermission.READ_WRITE, LETTER_A);
    Runnable revoke =
        () -> change(nodes.leader(), ROOT, new AuthChange.RevokePermission("writer", LETTER_A));
    Runnable grant =
        () -> change(nodes.leader(), ROOT, new AuthChange.GrantPermission("writer", permission));

    var late = behind(revoke);
    refused(ErrorCode.PERMISSION_DENIED, () -> keepAlive(late, 7));
    var better = behind(grant);
    assertThat(timeToLive(better, 7).keys()).containsExactly(Bytes.of("a"));
    var again = behind(revoke);
    refused(ErrorCode.PERMISSION_DENIED, () -> timeToLive(again, 7));
  }
}
