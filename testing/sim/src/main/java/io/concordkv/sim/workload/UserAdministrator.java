package io.concordkv.sim.workload;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.access.UserAccounts.Login;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.sim.check.UserCheck;
import io.concordkv.sim.check.UserCheck.Ask;
import io.concordkv.sim.check.UserCheck.Identity;
import io.concordkv.sim.check.UserCheck.Need;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.model.AuthState;
import io.concordkv.sim.model.ModelReplay;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// An administrator who changes users, roles and permissions all the time, and the users, in whose
/// name other clients send their requests.
final class UserAdministrator {
  private static final long MAX_THINK_NANOS = Duration.ofMillis(500).toNanos();
  private static final List<String> NAMES = List.of("alice", "bob", "carol");
  private static final List<String> ROLES = List.of("r0", "r1", "r2");
  private static final int MAX_SESSIONS = 5;

  /// One in this number of changes disables permissions.
  private static final int DISABLE_ONE_IN = 60;

  /// Keys of all workloads, in pieces that overlap, join or leave a gap.
  private static final List<Span> SPANS =
      List.of(
          Span.prefix(Bytes.EMPTY),
          Span.prefix(RequestGenerator.PREFIX),
          new Span(Bytes.of("api/a"), Bytes.of("api/d")),
          new Span(Bytes.of("api/d"), Bytes.of("api/z")),
          Span.of(Bytes.of("api/b")),
          Span.prefix(LeaseClients.PREFIX),
          new Span(Bytes.of("b"), Bytes.of("z")));

  private final SimClients world;
  private final ModelReplay replay;
  private final UserCheck check;
  private final SplittableRandom chance;
  private final boolean active;
  private final ArrayList<RequestSender> sessions = new ArrayList<>();

  /// @param active whether there are users at all; otherwise all clients are administrators
  UserAdministrator(SimClients world, ModelReplay replay, SplittableRandom chance, boolean active) {
    this.world = world;
    this.replay = replay;
    this.chance = chance;
    this.active = active;
    check = new UserCheck(replay);
  }

  /// The index of the last change of users that a client knows of.
  long told() {
    return check.told();
  }

  void start() {
    if (active && !world.stopped()) {
      world.after(chance.nextLong(MAX_THINK_NANOS), this::act);
    }
  }

  private void act() {
    start();
    var up = world.up();
    var node = up.isEmpty() ? null : up.get(chance.nextInt(up.size()));
    var running = node == null ? null : node.up();
    if (node == null || running == null) {
      return;
    }
    if (replay.auth().enabled() && chance.nextInt(4) == 0) {
      login(running, some(NAMES));
    } else {
      change(node, running, next(replay.auth()));
    }
  }

  /// A sender for the next request: the administrator in half of the cases.
  RequestSender sender() {
    if (!active || chance.nextBoolean()) {
      return RequestSender.ROOT;
    }
    return sessions.isEmpty() || chance.nextBoolean()
        ? RequestSender.certificate(some(NAMES))
        : some(sessions);
  }

  /// Returns a reply for a request of `by`, which checks the permissions before it passes on the
  /// response.
  ///
  /// @param from index of the oldest entry whose permissions may decide
  <T> Reply<T> reply(RequestSender by, long from, Need need, Reply<T> reply) {
    var user = by.user();
    if (user == null) {
      return AsUser.root(reply);
    }
    var ask = new Ask(user, from);
    return new AsUser<>(
        Reply.from(
            answer -> {
              world.later(() -> check.answered(ask, need));
              reply.done(answer);
            },
            error -> {
              world.later(() -> check.failed(ask, need, error.code()));
              reply.failed(error);
            }),
        AsUser.caller(by.credentials()));
  }

  /// Returns a reply that checks the permissions for a change of the keyspace. Its permission
  /// counts when it is applied, but a member may accept a session that has just ended elsewhere.
  <T> Reply<T> change(RequestSender by, Mutation mutation, Reply<T> reply) {
    var user = by.user();
    var lasting =
        user == null ? by : new RequestSender(new Identity(user.name(), 0), by.credentials());
    return reply(
        lasting,
        world.told(),
        (principal, step) ->
            step.auth()
                .refusal(
                    principal, mutation, lease -> replay.model().leaseKeys(lease, step.revision())),
        reply);
  }

  /// Returns a reply that checks the permissions for a question about a lease.
  ///
  /// @param write whether it extends the lease
  <T> Reply<T> lease(RequestSender by, Node node, long lease, boolean write, Reply<T> reply) {
    // A member decides by its own state until it knows that permissions are enforced, as in etcd.
    long from =
        node.defaultShard().stateMachine().auth().enabled()
            ? world.told()
            : node.defaultShard().stateMachine().applied().last().index();
    return reply(
        by,
        from,
        (principal, step) ->
            step.auth().refusal(principal, replay.model().leaseKeys(lease, step.revision()), write),
        reply);
  }

  private void login(Node node, String name) {
    node.defaultShard()
        .accounts()
        .account(
            name,
            Reply.from(
                (Login login) ->
                    node.defaultShard()
                        .accounts()
                        .login(
                            login,
                            "secret" + world.freshValue(),
                            Reply.from(
                                (Answer<String> token) -> opened(name, token.value()),
                                (ConcordException _) -> {})),
                (ConcordException _) -> {}));
  }

  private void opened(String name, String token) {
    sessions.add(RequestSender.session(name, token));
    if (sessions.size() > MAX_SESSIONS) {
      sessions.removeFirst();
    }
  }

  private void change(SimNode member, Node node, AuthChange change) {
    long after = replay.size();
    node.defaultShard()
        .accounts()
        .change(
            change,
            AsUser.root(
                header -> world.later(() -> check.changed(change, header.memberId(), after, null)),
                error -> {
                  if (isOutcome(error.code())) {
                    world.later(() -> check.changed(change, member.id(), after, error.code()));
                  }
                }));
  }

  /// Whether the change was refused according to its place in the log, not before.
  private static boolean isOutcome(ErrorCode code) {
    return switch (code) {
      case ROOT_USER_NOT_FOUND,
          ROOT_ROLE_NOT_GRANTED,
          USER_EXISTS,
          ROLE_EXISTS,
          ROLE_NOT_FOUND,
          ROLE_NOT_GRANTED,
          PERMISSION_NOT_GRANTED,
          INVALID_AUTH_MANAGEMENT ->
          true;
      default -> false;
    };
  }

  /// Draws a change that mostly has an effect. The first ones create the administrator.
  private AuthChange next(AuthState now) {
    var root = now.users().get(AuthUser.ROOT);
    if (root == null) {
      return new AuthChange.AddUser(AuthUser.ROOT, password(), false);
    } else if (!root.isRoot()) {
      return new AuthChange.GrantRole(AuthUser.ROOT, AuthRole.ROOT);
    } else if (!now.enabled() && chance.nextInt(4) == 0) {
      return new AuthChange.Enable();
    } else if (chance.nextInt(DISABLE_ONE_IN) == 0) {
      return new AuthChange.Disable();
    }
    var name = some(NAMES);
    var role = some(ROLES);
    if (!now.users().containsKey(name)) {
      return new AuthChange.AddUser(name, password(), chance.nextInt(4) == 0);
    } else if (!now.roles().containsKey(role)) {
      return new AuthChange.AddRole(role);
    }
    return switch (chance.nextInt(16)) {
      case 0 -> new AuthChange.DeleteUser(chance.nextInt(4) == 0 ? AuthUser.ROOT : name);
      case 1 -> new AuthChange.DeleteRole(role);
      case 2 ->
          new AuthChange.ChangePassword(chance.nextInt(4) == 0 ? AuthUser.ROOT : name, password());
      case 3, 4 -> new AuthChange.RevokeRole(name, role);
      case 5, 6, 7 -> new AuthChange.GrantRole(name, role);
      case 8, 9, 10 -> new AuthChange.RevokePermission(role, granted(now, role));
      default ->
          new AuthChange.GrantPermission(
              role,
              new RolePermission(
                  chance.nextBoolean() ? RolePermission.READ_WRITE : chance.nextInt(2),
                  some(SPANS)));
    };
  }

  private Span granted(AuthState now, String role) {
    var known = now.roles().get(role);
    return known == null || known.permissions().isEmpty()
        ? some(SPANS)
        : some(known.permissions()).span();
  }

  private PasswordHash password() {
    return new PasswordHash(Bytes.of(Long.toString(world.freshValue())));
  }

  private <T> T some(List<T> values) {
    return values.get(chance.nextInt(values.size()));
  }
}
