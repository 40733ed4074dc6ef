package io.concordkv.node.access;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.auth.AccessReport;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthSizes;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.ChangeGuard;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.shard.ShardStateMachine;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Users, roles and logins for administrators and the login service. Any thread may call it. All
/// responses are linearizable.
public final class UserAccounts {

  private final RequestDispatcher requests;
  private final AccessControl access;
  private final ShardStateMachine shard;
  private final AuthStore auth;
  private final LinearizableReads reads;
  private final PendingWrites writes;
  private final ChangeGuard quota;
  private final Supplier<Header> header;

  /// The cost of the changes that are under way.
  private long pendingBytes;

  /// Whether permissions are enforced, and the revision of all users and roles.
  public record Status(boolean enabled, long revision) {}

  /// A user whose password is to be checked.
  ///
  /// @param revision the revision to name in [#login]
  /// @param header for the response to a login without a session
  /// @param scope for a signed token
  public record Login(AuthUser user, long revision, Header header, TokenScope scope) {}

  /// @param header makes the header of a response
  public UserAccounts(
      RequestDispatcher requests,
      AccessControl access,
      ShardStateMachine shard,
      LinearizableReads reads,
      PendingWrites writes,
      ChangeGuard quota,
      Supplier<Header> header) {
    this.requests = requests;
    this.access = access;
    this.shard = shard;
    auth = shard.auth();
    this.reads = reads;
    this.writes = writes;
    this.quota = quota;
    this.header = header;
  }

  /// Changes users or roles. Needs the role `root` once permissions are enforced.
  public void change(AuthChange change, Reply<Header> reply) {
    requests.start(reply, caller -> access.prove(caller, () -> submit(dated(change), caller)));
  }

  /// The name decides, since this member may not know an external user yet.
  private AuthChange dated(AuthChange change) {
    return change instanceof AuthChange.DeleteUser(var name) && name.contains("/")
        ? new AuthChange.DeleteExternal(name, access.revocationMillis())
        : change;
  }

  /// The change of a caller without the permission costs nothing: each replica refuses it.
  private void submit(AuthChange change, Reply<Header> caller) {
    if (change instanceof AuthChange.Disable
        && auth.rootRefusal(caller.caller().principal()) == null
        && shard.shardMap().bindings().all().values().stream()
            .anyMatch(each -> !each.isBlocked())) {
      caller.failed(new ConcordException(ErrorCode.TENANTS_NEED_AUTH));
      return;
    }
    long cost = auth.rootRefusal(caller.caller().principal()) == null ? AuthSizes.cost(change) : 0;
    if (cost > 0 && !quota.admitsUsers(pendingBytes + cost, caller)) {
      return;
    }
    pendingBytes += cost;
    var step =
        new RequestStep<Header>(
            caller,
            answer -> {
              pendingBytes -= cost;
              caller.done(answer);
            },
            failure -> {
              pendingBytes -= cost;
              caller.failed(failure);
            });
    writes.submit(new Command.Auth(change), step, () -> step.done(header.get()));
  }

  /// Applies [AuthChange.ResetRoot]. It checks no caller. The reply has the other users with the
  /// role `root`.
  ///
  /// @param replaces whether authentication may be enabled already. If not, it then fails with
  ///   `USER_EMPTY`
  public void resetRoot(PasswordHash password, boolean replaces, Reply<List<String>> reply) {
    requests.start(
        new OnBehalf<>(reply, replaces ? Caller.CLUSTER : Caller.NOBODY),
        sent ->
            writes.submit(
                new Command.Auth(new AuthChange.ResetRoot(password)),
                sent,
                () -> sent.done(otherRoots())));
  }

  private List<String> otherRoots() {
    return auth.copy().users().stream()
        .filter(user -> user.isRoot() && !user.name().equals(AuthUser.ROOT))
        .map(AuthUser::name)
        .toList();
  }

  /// It needs no permission.
  public void status(Reply<Answer<Status>> reply) {
    read(reply, _ -> null, () -> new Status(auth.enabled(), auth.revision()));
  }

  public void users(Reply<Answer<List<String>>> reply) {
    read(reply, auth::rootRefusal, auth::userNames);
  }

  public void roles(Reply<Answer<List<String>>> reply) {
    read(reply, auth::rootRefusal, auth::roleNames);
  }

  /// A user may ask for itself.
  public void user(String name, Reply<Answer<AuthUser>> reply) {
    read(
        reply,
        by -> by.name().equals(name) ? null : auth.rootRefusal(by),
        () -> found(auth.user(name), ErrorCode.USER_NOT_FOUND));
  }

  /// A user may ask for its own roles.
  public void role(String name, Reply<Answer<AuthRole>> reply) {
    read(
        reply,
        by -> has(by, name) ? null : auth.rootRefusal(by),
        () -> found(auth.role(name), ErrorCode.ROLE_NOT_FOUND));
  }

  /// Explains whether a user may read and write `span`, which must be able to contain a key.
  public void explain(String name, Span span, Reply<Answer<AccessReport>> reply) {
    read(
        reply,
        auth::rootRefusal,
        () -> AccessReport.of(auth, found(auth.user(name), ErrorCode.USER_NOT_FOUND), span));
  }

  private boolean has(Principal by, String role) {
    var user = auth.userOf(by);
    return user != null && user.roles().contains(role);
  }

  private static <T> T found(@Nullable T value, ErrorCode otherwise) {
    if (value == null) {
      throw new ConcordException(otherwise);
    }
    return value;
  }

  private <T> void read(
      Reply<Answer<T>> reply, Function<Principal, @Nullable ErrorCode> refusal, Supplier<T> value) {
    latest(
        reply,
        caller ->
            access.prove(
                caller,
                () -> {
                  var why = refusal.apply(caller.caller().principal());
                  if (why == null) {
                    answer(caller, () -> new Answer<>(header.get(), value.get()));
                  } else {
                    caller.failed(new ConcordException(why));
                  }
                }));
  }

  private <T> void latest(Reply<T> reply, Consumer<Reply<T>> next) {
    requests.start(reply, caller -> reads.await(caller, () -> next.accept(caller)));
  }

  private static <T> void answer(Reply<T> reply, Supplier<T> value) {
    T answer;
    try {
      answer = value.get();
    } catch (ConcordException refused) {
      reply.failed(refused);
      return;
    }
    reply.done(answer);
  }

  /// Returns the user whose password is to be checked. Fails if this name permits no login.
  public void account(String name, Reply<Login> reply) {
    latest(
        reply,
        caller ->
            answer(
                caller,
                () -> {
                  var why = auth.loginRefusal(name, auth.revision());
                  if (why != null) {
                    throw new ConcordException(why);
                  }
                  var user = found(auth.user(name), ErrorCode.LOGIN_FAILED);
                  return new Login(user, auth.revision(), header.get(), access.scope());
                }));
  }

  /// Creates a user whom another system has authenticated, and gives its login exactly those of
  /// `roles` that exist. It checks no caller. Fails with `PERMISSION_DENIED` if no role remains,
  /// with `USER_EXISTS` if a local user has the name, and with `USER_NOT_FOUND` if the user was
  /// deleted since `issuedMillis`.
  public void enroll(String name, List<String> roles, long issuedMillis, Reply<Login> reply) {
    latest(
        new OnBehalf<>(reply, Caller.CLUSTER),
        caller ->
            enroll(new AuthChange.Enroll(name, auth.existingRoles(roles), issuedMillis), caller));
  }

  private void enroll(AuthChange.Enroll login, Reply<Login> caller) {
    var user = auth.user(login.user());
    var refused = auth.enrollRefusal(login.user(), login.issuedMillis());
    boolean same =
        login.roles().equals(user == null ? List.of() : user.roles()) && !revokesRoles(login, user);
    boolean known =
        login.roles().isEmpty() || (user != null && user.revisionWith(login.roles()) > 0);
    boolean readOnly = shard.roleRefusal() != null;
    if (refused != null) {
      caller.failed(new ConcordException(refused));
    } else if (readOnly && user != null && user.logins().isEmpty() && hasExactly(user, login)) {
      // Stored by format 5 or earlier: all sessions have the user's roles. A standby cannot change
      // that.
      caller.done(new Login(user, auth.revision(), header.get(), access.scope()));
    } else if (known && (same || readOnly)) {
      enrolled(login, caller);
    } else {
      submit(login, RequestStep.of(caller, _ -> enrolled(login, caller)));
    }
  }

  /// Whether a password login takes a role from older sessions, which may have more roles than the
  /// latest one.
  private static boolean revokesRoles(AuthChange.Enroll login, @Nullable AuthUser user) {
    return user != null
        && login.issuedMillis() == AuthChange.Enroll.PRESENT
        && user.logins().stream().anyMatch(older -> !login.roles().containsAll(older.roles()));
  }

  private void enrolled(AuthChange.Enroll login, Reply<Login> caller) {
    var user = auth.user(login.user());
    var roles = auth.existingRoles(login.roles());
    if (user == null || roles.isEmpty()) {
      caller.failed(new ConcordException(ErrorCode.PERMISSION_DENIED));
    } else {
      caller.done(new Login(user, user.revisionWith(roles), header.get(), access.scope()));
    }
  }

  private static boolean hasExactly(AuthUser user, AuthChange.Enroll login) {
    return !login.roles().isEmpty()
        && user.roles().containsAll(login.roles())
        && login.roles().containsAll(user.roles());
  }

  /// Opens a session on all members and returns its token. Fails with `AUTH_REVISION_OLD` if the
  /// password was changed since [#account].
  ///
  /// @param secret random text, the secret part of the token
  public void login(Login login, String secret, Reply<Answer<String>> reply) {
    var name = login.user().name();
    var caller = new Caller() {};
    caller.proved(new Principal(name, login.revision()));
    requests.start(
        new OnBehalf<>(reply, caller),
        sent ->
            writes.submit(
                new Command.Auth(
                    new AuthChange.Login(
                        name, SessionToken.hash(secret), auth.sessions().ttl().toMillis())),
                sent,
                () -> {
                  // The login is the last applied entry: it has a batch of its own.
                  long index = shard.applied().last().index();
                  sent.done(new Answer<>(header.get(), SessionToken.format(secret, index)));
                }));
  }

  /// Ends the session of the caller's token on all members, and the streams that it has opened.
  public void logOut(Reply<Header> reply) {
    requests.start(reply, caller -> access.prove(caller, () -> endSession(caller)));
  }

  private void endSession(Reply<Header> caller) {
    var token = SessionToken.of(caller.caller().credentials());
    if (!auth.enabled()) {
      caller.failed(new ConcordException(ErrorCode.AUTH_NOT_ENABLED));
    } else if (token == null) {
      caller.failed(new ConcordException(ErrorCode.NO_SESSION));
    } else {
      var logout = AuthChange.Login.ending(caller.caller().principal().name(), token.secret());
      writes.submit(new Command.Auth(logout), caller, () -> caller.done(header.get()));
    }
  }
}
