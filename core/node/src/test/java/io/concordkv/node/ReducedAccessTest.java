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
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardedLeaseIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Each way to reduce access, against each kind of login, for new requests and for open streams.
///
/// The user has the role `kept` for one key. A second role, `lost` or `root`, gives it another key.
/// A new kind of [AuthChange] or of [CallerCredentials] needs a case here.
final class ReducedAccessTest {
  private static final String SHARDED = "orders";
  private static final Span KEY = Span.of(Bytes.of("k"));
  private static final Span KEPT_KEY = Span.of(Bytes.of("kept"));
  private static final Set<ErrorCode> REJECTIONS =
      Set.of(
          ErrorCode.PERMISSION_DENIED,
          ErrorCode.INVALID_AUTH_TOKEN,
          ErrorCode.AUTH_REVISION_OLD,
          ErrorCode.USER_NOT_FOUND);

  /// An older login is followed by another login of the same user, which has only the role `kept`.
  enum Login {
    SESSION,
    SIGNED,
    CERTIFICATE,
    BOUND_CERTIFICATE,
    EXTERNAL_SESSION,
    EXTERNAL_SIGNED,
    OLDER_EXTERNAL_SESSION,
    OLDER_EXTERNAL_SIGNED;

    boolean is(String trait) {
      return name().contains(trait);
    }
  }

  enum Right {
    READ,
    WRITE,
    ADMINISTER,
    READ_KEPT_KEY
  }

  enum Reduction {
    UNRELATED_CHANGE,
    REVOKE_PERMISSION,
    MAKE_READ_ONLY,
    MAKE_WRITE_ONLY,
    REVOKE_ALL_IN_KEYSPACE,
    REVOKE_ROLE,
    REVOKE_ROOT,
    REVOKE_ROLE_AND_PROVE_IT_AGAIN,
    DELETE_ROLE,
    RECREATE_ROLE,
    LEAVE_GROUP,
    LEAVE_ROOT_GROUP,
    LEAVE_ALL_GROUPS,
    DELETE_USER,
    RECREATE_USER,
    CHANGE_PASSWORD,
    RESET_ROOT,
    DISABLE_AND_ENABLE,
    LOG_OUT,
    EXPIRE_SESSION,
    EXPIRE_SIGNED_TOKEN;

    boolean concerns(Login login, boolean sharded) {
      return switch (this) {
        case REVOKE_ALL_IN_KEYSPACE -> sharded;
        case REVOKE_ROLE_AND_PROVE_IT_AGAIN, LEAVE_GROUP, LEAVE_ROOT_GROUP, LEAVE_ALL_GROUPS ->
            login.is("EXTERNAL");
        case RECREATE_USER, CHANGE_PASSWORD, RESET_ROOT -> !login.is("CERTIFICATE");
        case DISABLE_AND_ENABLE, LOG_OUT, EXPIRE_SESSION -> login.is("SESSION");
        case EXPIRE_SIGNED_TOKEN -> login.is("EXTERNAL_SIGNED");
        default -> true;
      };
    }

    boolean endsLogin() {
      return remaining().isEmpty() && this != REVOKE_ALL_IN_KEYSPACE && this != LEAVE_ALL_GROUPS;
    }

    String role() {
      return switch (this) {
        case REVOKE_ROOT,
            LEAVE_ROOT_GROUP,
            DELETE_USER,
            RECREATE_USER,
            CHANGE_PASSWORD,
            RESET_ROOT ->
            AuthRole.ROOT;
        default -> "lost";
      };
    }

    Set<Right> remaining() {
      return switch (this) {
        case UNRELATED_CHANGE -> Set.of(Right.READ, Right.WRITE, Right.READ_KEPT_KEY);
        case MAKE_READ_ONLY -> Set.of(Right.READ, Right.READ_KEPT_KEY);
        case MAKE_WRITE_ONLY -> Set.of(Right.WRITE, Right.READ_KEPT_KEY);
        case REVOKE_PERMISSION,
            REVOKE_ROLE,
            REVOKE_ROOT,
            REVOKE_ROLE_AND_PROVE_IT_AGAIN,
            DELETE_ROLE,
            RECREATE_ROLE,
            LEAVE_GROUP,
            LEAVE_ROOT_GROUP ->
            Set.of(Right.READ_KEPT_KEY);
        case REVOKE_ALL_IN_KEYSPACE,
            LEAVE_ALL_GROUPS,
            DELETE_USER,
            RECREATE_USER,
            CHANGE_PASSWORD,
            RESET_ROOT,
            DISABLE_AND_ENABLE,
            LOG_OUT,
            EXPIRE_SESSION,
            EXPIRE_SIGNED_TOKEN ->
            Set.of();
      };
    }
  }

  @Test
  void the_cases_cover_all_changes_and_credentials() {
    assertThat(records(AuthChange.class))
        .as("add a Reduction if a new change can reduce access")
        .containsExactlyInAnyOrder(
            "Enable",
            "Disable",
            "AddUser",
            "DeleteUser",
            "ChangePassword",
            "GrantRole",
            "RevokeRole",
            "AddRole",
            "DeleteRole",
            "GrantPermission",
            "RevokePermission",
            "GrantIn",
            "RevokeIn",
            "RevokeAllIn",
            "ResetRoot",
            "Login",
            "Enroll",
            "DeleteExternal");
    assertThat(records(CallerCredentials.class))
        .as("add a Login for new credentials")
        .containsExactlyInAnyOrder("None", "Token", "Certificate", "BoundCertificate");
  }

  private static Stream<String> records(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(ReducedAccessTest::records)
        : Stream.of(type.getSimpleName());
  }

  static Stream<Arguments> logins() {
    return Stream.of(Login.values())
        .flatMap(login -> Stream.of(Arguments.of(login, false), Arguments.of(login, true)));
  }

  @ParameterizedTest(name = "{0}, sharded: {1}")
  @MethodSource("logins")
  void a_login_keeps_exactly_the_remaining_rights(Login login, boolean sharded) {
    var cluster = new Cluster(TestNodes.found(1, NodeConfig.DEFAULT), "n0", login, sharded);
    for (var reduction : Reduction.values()) {
      if (reduction.concerns(login, sharded)) {
        cluster.logIn(reduction);
        cluster.reduce(reduction);
        cluster.checkStreams(reduction, reduction.remaining());
        cluster.checkRequests(reduction, reduction.remaining());
        cluster.reloadUsers();
        cluster.checkRequests(reduction, login.is("SESSION") ? Set.of() : reduction.remaining());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SESSION", "CERTIFICATE", "OLDER_EXTERNAL_SIGNED"})
  void a_member_that_learns_of_the_change_from_a_snapshot_enforces_it(Login login) {
    var nodes =
        TestNodes.found(3, NodeConfig.builder().snapshotEntries(16).catchUpEntries(0).build());
    var follower = nodes.follower();
    var store = follower.node().defaultShard().stateMachine().store();
    var cluster = new Cluster(nodes, nodes.name(follower), login, false);
    for (var reduction :
        List.of(
            Reduction.REVOKE_PERMISSION,
            Reduction.REVOKE_ROOT,
            Reduction.RECREATE_ROLE,
            Reduction.DELETE_USER,
            Reduction.CHANGE_PASSWORD,
            Reduction.DISABLE_AND_ENABLE)) {
      if (reduction.concerns(login, false)) {
        cluster.logIn(reduction);
        long era = store.era();
        follower.deaf = true;
        cluster.reduce(reduction);
        for (int i = 0; i < 20; i++) {
          cluster.write();
          nodes.simulation.runFor(Duration.ofMillis(150));
        }
        follower.deaf = false;
        nodes.until("a snapshot arrives", () -> store.era() > era && !store.reloading());
        cluster.checkStreams(reduction, reduction.remaining());
        // The snapshot hides the single changes, so the member ends its sessions.
        cluster.checkRequests(reduction, login.is("SESSION") ? Set.of() : reduction.remaining());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void enabling_authentication_ends_the_streams_without_a_user(boolean sharded) {
    var cluster = new Cluster(TestNodes.found(1, NodeConfig.DEFAULT), "n0", Login.SESSION, sharded);
    cluster.change(new AuthChange.Disable());
    cluster.openStreams(Caller.NOBODY);
    cluster.checkStreams("without authentication", Set.of(Right.READ, Right.READ_KEPT_KEY));

    cluster.change(new AuthChange.Enable());

    cluster.checkStreams("with authentication", Set.of());
    assertThat(cluster.received.ended).isTrue();
  }

  /// Collects the keys of the events that reach a client.
  private static final class ReceivedKeys implements WatchSink {
    final Set<Bytes> keys = new TreeSet<>();
    private boolean ended;

    @Override
    public boolean ready() {
      return true;
    }

    @Override
    public void send(WatchAnswer answer) {
      if (!ended) {
        answer.events().forEach(event -> keys.add(event.pair().key()));
      }
    }

    @Override
    public void sessionEnded() {
      ended = true;
    }
  }

  private static final class Cluster {
    private static final Duration SESSION_TTL = Duration.ofSeconds(15);
    private static final long LEASE = ShardedLeaseIds.of(0);

    private final NodeCalls admin;
    private final Login login;
    private final boolean sharded;
    private final Map<String, Principal> signed = new TreeMap<>();

    /// The shards with the users and with the keys, on the user's member.
    private final HostedShard users;

    private final HostedShard data;

    private final List<Runnable> streamClosers = new ArrayList<>();
    private String user = "";
    private Caller caller = Caller.NOBODY;
    private ReceivedKeys received = new ReceivedKeys();
    private boolean rootStreamOpen;

    Cluster(TestNodes nodes, String member, Login login, boolean sharded) {
      this.login = login;
      this.sharded = sharded;
      admin = new NodeCalls(nodes, nodes.leader().node());
      users = nodes.one(member).node().defaultShard();
      if (sharded) {
        admin.create(SHARDED, KeyspaceSettings.DEFAULT, 1);
      }
      data = sharded ? admin.replicas(SHARDED).getFirst() : users;
      admin.<Answer<Result>>call(reply -> data.grantLease(LEASE, 3600, reply));
      users.access().expireSessionsAfter(SESSION_TTL);
      if (login.is("SIGNED")) {
        users.access().verifyTokens(signed::get);
      }
      if (!login.is("EXTERNAL")) {}
      change(new AuthChange.ResetRoot(PasswordHash.NONE));
    }

    private UserAccounts accounts() {
      return admin.node().defaultShard().accounts();
    }

    private void change(AuthChange change) {
      admin.<Header>call(reply -> accounts().change(change, reply));
    }

    private void grant(String role, int type, Span span) {
      if (admin.node().defaultShard().stateMachine().auth().role(role) == null) {
        change(new AuthChange.AddRole(role));
      }
      var grant = new AuthChange.GrantPermission(role, new RolePermission(type, span));
      change(sharded ? new AuthChange.GrantIn(SHARDED, grant) : grant);
    }

    /// A login with a new token of an identity provider.
    private UserAccounts.Login enroll(String... roles) {
      long issuedMillis = admin.node().env().clock().wall().toEpochMilli() + 1;
      return admin.call(reply -> accounts().enroll(user, List.of(roles), issuedMillis, reply));
    }

    private UserAccounts.Login createUser(String role) {
      if (login.is("EXTERNAL")) {
        return enroll("kept", role);
      }
      change(new AuthChange.AddUser(user, PasswordHash.NONE, false));
      change(new AuthChange.GrantRole(user, "kept"));
      change(new AuthChange.GrantRole(user, role));
      return admin.call(reply -> accounts().account(user, reply));
    }

    /// Logs a new user in, opens its streams, and checks that it has all its rights.
    void logIn(Reduction next) {
      streamClosers.forEach(Runnable::run);
      streamClosers.clear();
      user = (login.is("EXTERNAL") ? "idp/" : "") + next;
      grant("kept", RolePermission.READ, KEPT_KEY);
      grant("lost", RolePermission.READ_WRITE, KEY);
      var account = createUser(next.role());
      signed.put(user, new Principal(user, account.revision()));
      var token =
          login.is("SESSION")
              ? admin
                  .<Answer<String>>call(
                      reply -> accounts().login(account, "secret" + signed.size(), reply))
                  .value()
              : user;
      Supplier<Caller> credentials =
          () ->
              switch (login) {
                case CERTIFICATE -> AsUser.certificate(user);
                case BOUND_CERTIFICATE -> AsUser.bound(users.access().keyspace(), user);
                default -> AsUser.token(token);
              };
      if (login.is("OLDER")) {
        enroll("kept");
      }
      write();
      catchUp();
      caller = credentials.get();
      var rights = EnumSet.allOf(Right.class);
      rootStreamOpen = next.role().equals(AuthRole.ROOT);
      if (!rootStreamOpen) {
        rights.remove(Right.ADMINISTER);
      }
      openStreams(credentials.get());
      checkRequests("before " + next, rights);
      checkStreams("before " + next, rights);
    }

    private void openStreams(Caller streaming) {
      admin.<Boolean>call(reply -> users.access().prepare(streaming, () -> reply.done(true)));
      received = new ReceivedKeys();
      var watches = data.watch(received, streaming);
      for (var span : List.of(KEPT_KEY, KEY, KEY)) {
        watches.create(new WatchRequest(span, 0, 0, false, false, false, false, false));
      }
      streamClosers.add(watches::close);
      streamClosers.add(
          users.access().streams().followRoot(streaming, () -> rootStreamOpen = false));
    }

    void reduce(Reduction reduction) {
      var role = reduction.role();
      switch (reduction) {
        case UNRELATED_CHANGE -> change(new AuthChange.AddRole("unrelated"));
        case REVOKE_PERMISSION -> {
          var revoke = new AuthChange.RevokePermission(role, KEY);
          change(sharded ? new AuthChange.RevokeIn(SHARDED, revoke) : revoke);
        }
        case MAKE_READ_ONLY -> grant(role, RolePermission.READ, KEY);
        case MAKE_WRITE_ONLY -> grant(role, RolePermission.WRITE, KEY);
        case REVOKE_ALL_IN_KEYSPACE -> change(new AuthChange.RevokeAllIn(SHARDED));
        case REVOKE_ROLE, REVOKE_ROOT -> change(new AuthChange.RevokeRole(user, role));
        case REVOKE_ROLE_AND_PROVE_IT_AGAIN -> {
          reduce(Reduction.REVOKE_ROLE);
          enroll("kept", role);
        }
        case DELETE_ROLE -> change(new AuthChange.DeleteRole(role));
        case RECREATE_ROLE -> {
          reduce(Reduction.DELETE_ROLE);
          grant(role, RolePermission.READ_WRITE, KEY);
        }
        case LEAVE_GROUP, LEAVE_ROOT_GROUP -> logInAtDirectory(List.of("kept"));
        case LEAVE_ALL_GROUPS ->
            assertThatThrownBy(() -> logInAtDirectory(List.of()))
                .hasMessage(ErrorCode.PERMISSION_DENIED.message());
        case DELETE_USER -> change(new AuthChange.DeleteUser(user));
        case RECREATE_USER -> {
          reduce(Reduction.DELETE_USER);
          createUser(role);
        }
        case CHANGE_PASSWORD -> change(new AuthChange.ChangePassword(user, PasswordHash.NONE));
        case RESET_ROOT -> change(new AuthChange.ResetRoot(PasswordHash.NONE));
        case DISABLE_AND_ENABLE -> {
          change(new AuthChange.Disable());
          change(new AuthChange.Enable());
        }
        case LOG_OUT -> admin.<Header>call(caller, accounts()::logOut);
        case EXPIRE_SIGNED_TOKEN -> {
          signed.remove(user);
          admin.nodes().simulation.runFor(Duration.ofSeconds(2));
        }
        case EXPIRE_SESSION -> admin.nodes().simulation.runFor(SESSION_TTL.plusSeconds(2));
      }
    }

    private void logInAtDirectory(List<String> roles) {
      admin.<UserAccounts.Login>call(
          reply -> accounts().enroll(user, roles, AuthChange.Enroll.PRESENT, reply));
    }

    /// Reads the stored users and roles, as a restart does.
    void reloadUsers() {
      users.stateMachine().auth().load(users.stateMachine().engine());
    }

    void write() {
      var shard = sharded ? data : admin.node().defaultShard();
      admin.<Answer<Result>>call(reply -> shard.write(NodeCalls.put(KEY.key(), LEASE), reply));
      admin.<Answer<Result>>call(reply -> shard.write(NodeCalls.put(KEPT_KEY.key(), 0), reply));
    }

    private void catchUp() {
      admin.<Answer<Result.Ranged>>call(reply -> data.range(RangeQuery.of(KEY), false, reply));
      admin.nodes().simulation.runFor(Duration.ofMillis(50));
    }

    void checkStreams(Reduction after, Set<Right> rights) {
      // As in etcd, the streams of a local user outlive its session.
      boolean continues =
          login == Login.SESSION
              && (after == Reduction.EXPIRE_SESSION || after == Reduction.DISABLE_AND_ENABLE);
      checkStreams("after " + after, continues ? Reduction.UNRELATED_CHANGE.remaining() : rights);
      // A client logs in again after the end of its stream, but not after a cancelled watch.
      assertThat(received.ended)
          .as("end of the stream after %s", after)
          .isEqualTo(after.endsLogin() && !continues);
    }

    private void checkStreams(String when, Set<Right> rights) {
      write();
      catchUp();
      assertThat(received.keys.remove(KEY.key()))
          .as("events %s", when)
          .isEqualTo(rights.contains(Right.READ));
      assertThat(received.keys.remove(KEPT_KEY.key()))
          .as("events of the kept key %s", when)
          .isEqualTo(rights.contains(Right.READ_KEPT_KEY));
      assertThat(rootStreamOpen)
          .as("an administrator's stream %s", when)
          .isEqualTo(rights.contains(Right.ADMINISTER));
    }

    void checkRequests(Reduction after, Set<Right> rights) {
      checkRequests("after " + after, rights);
    }

    private void checkRequests(String when, Set<Right> rights) {
      // As in etcd, any change of users ends the access of a local user's signed token to keys.
      boolean outdated =
          login == Login.SIGNED
              && !sharded
              && Objects.requireNonNull(signed.get(user)).revision()
                  < users.stateMachine().auth().revision();
      var toKeys = outdated ? Set.<Right>of() : rights;
      var read =
          new Operation.GuardedCommit(
              List.of(), List.of(new Operation.Range(RangeQuery.of(KEY))), List.of());
      this.<Answer<Result.Ranged>>check(
          "get " + when,
          toKeys.contains(Right.READ),
          reply -> data.range(RangeQuery.of(KEY), true, reply));
      this.<Answer<Result.Ranged>>check(
          "get of the kept key " + when,
          toKeys.contains(Right.READ_KEPT_KEY),
          reply -> data.range(RangeQuery.of(KEPT_KEY), false, reply));
      this.<Answer<Result>>check(
          "txn " + when, toKeys.contains(Right.READ), reply -> data.write(read, reply));
      this.<Answer<Result>>check(
          "put " + when,
          toKeys.contains(Right.WRITE),
          reply -> data.write(NodeCalls.put(KEY.key(), LEASE), reply));
      this.<Answer<Long>>check(
          "renewal " + when, rights.contains(Right.WRITE), reply -> data.keepAlive(LEASE, reply));
      this.<Answer<LeaseState>>check(
          "keys of a lease " + when,
          rights.contains(Right.READ),
          reply -> data.timeToLive(LEASE, true, reply));
      this.<Answer<List<String>>>check(
          "user list " + when, rights.contains(Right.ADMINISTER), users.accounts()::users);
      this.<Header>check(
          "auth enable " + when,
          rights.contains(Right.ADMINISTER),
          reply -> users.accounts().change(new AuthChange.Enable(), reply));
      assertThat(data.guard().watchRefusal(KEY, caller) == null)
          .as("new watch %s", when)
          .isEqualTo(toKeys.contains(Right.READ));
    }

    private <T> void check(String name, boolean permitted, Consumer<Reply<T>> request) {
      try {
        admin.call(caller, request);
        assertThat(permitted).as("%s succeeds", name).isTrue();
      } catch (ConcordException e) {
        assertThat(permitted).as("%s fails with %s", name, e.code()).isFalse();
        assertThat(e.code()).as(name).isIn(REJECTIONS);
      }
    }
  }
}
