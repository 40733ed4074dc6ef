package io.concordkv.node.access;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.base.wrapper.Lifetime;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.KeyspaceRights;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.shard.ShardStateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides on the loop whether the sender of a request may send it.
///
/// 1. The credentials prove a user ([#prove]). This member may not know the session of a token yet:
///    then it first applies all entries up to the login.
/// 2. The user needs a permission. Reads are checked against the state that they read. Writes are
///    checked by every member when they are applied, since permissions may change before that.
public final class AccessControl {
  /// The longest time for which a revoked permission in a sharded keyspace admits new calls.
  private static final long SHARDED_STALENESS_NANOS = 5_000_000_000L;

  private final RequestDispatcher requests;
  private final ShardStateMachine shard;
  private final AuthStore auth;
  private final LinearizableReads reads;

  /// Checks signed tokens. It is null if all tokens belong to sessions.
  private @Nullable TokenVerifier verifier;

  private final StreamReview streams;

  /// The access control of the default keyspace, whose shard has the ids of histories.
  private final AccessControl cluster;

  private final int keyspace;

  /// When this process learned of the present history, unless that is the cluster's first one.
  private Instant historySince = Instant.MIN;

  private final LongSupplier revocationMillis;

  /// @param keyspace the keyspace to whose history tokens are bound
  /// @param cluster the access control of the default keyspace, or null for that keyspace itself
  /// @param revocationMillis returns the time up to which the deletion of an external user revokes
  ///   tokens
  public AccessControl(
      RequestDispatcher requests,
      ShardStateMachine shard,
      LinearizableReads reads,
      int keyspace,
      @Nullable AccessControl cluster,
      Clock clock,
      LongSupplier revocationMillis) {
    this.revocationMillis = revocationMillis;
    this.requests = requests;
    this.shard = shard;
    auth = shard.auth();
    this.reads = reads;
    streams = new StreamReview(this, auth, requests.loop());
    this.keyspace = keyspace;
    this.cluster = cluster == null ? this : cluster;
    // Users before the first start of any member come from a snapshot of another cluster.
    boolean restored =
        auth.enabled() && shard.members().stream().allMatch(each -> each.clientUrls().isEmpty());
    var founded = restored ? clock.wall() : Instant.MIN;
    shard
        .tables()
        .histories()
        .observe(
            ids -> historySince = ids.defaultHistory() == ids.founding() ? founded : clock.wall());
  }

  public StreamReview streams() {
    return streams;
  }

  TokenScope scope() {
    var histories = cluster.shard.tables().histories();
    return new TokenScope(
        histories.ids().founding(),
        histories.of(cluster.shard.shardMap(), keyspace),
        auth.revision(),
        cluster.historySince);
  }

  long revocationMillis() {
    return revocationMillis.getAsLong();
  }

  /// Accepts signed tokens beside those of sessions. Call it before the first request.
  public void verifyTokens(TokenVerifier verifier) {
    requests.run(() -> this.verifier = verifier);
  }

  /// Ends sessions that were unused for `ttl`.
  public void expireSessionsAfter(Duration ttl) {
    requests.run(() -> auth.sessions().expireAfter(ttl));
  }

  /// Reports to `observer`, now and at each change, whether permissions are enforced. On the loop.
  public void observe(Consumer<Boolean> observer) {
    requests.run(() -> auth.observe(observer));
  }

  /// Reports whether permissions are enforced, now and at each change, until `owner` ends.
  public void observe(Lifetime owner, Consumer<Boolean> observer) {
    requests.run(() -> auth.observe(owner, observer));
  }

  /// Runs `observer` on the loop at each reset of the user `root`.
  public void observeResets(Runnable observer) {
    requests.run(() -> auth.observeResets(observer));
  }

  /// Tells `next` whether permissions are enforced after all changes that were acknowledged before
  /// the call, or fails `reply`. Any thread may call it.
  public void whetherEnforced(Reply<?> reply, Consumer<Boolean> next) {
    requests.start(reply, caller -> reads.await(caller, () -> next.accept(auth.enabled())));
  }

  /// Runs `next` if the caller is a user, otherwise fails `reply`. Any thread may call it.
  public void requireUser(Reply<?> reply, Runnable next) {
    requests.start(
        reply,
        caller ->
            prove(
                caller,
                () -> decide(caller, auth.enabled() ? userRefusal(caller.caller()) : null, next)));
  }

  /// Runs `next` if the caller has the role `root`, otherwise fails `reply`. Any thread may call
  /// it.
  public void requireRoot(Reply<?> reply, Runnable next) {
    requests.start(
        reply,
        caller ->
            prove(
                caller, () -> decide(caller, auth.rootRefusal(caller.caller().principal()), next)));
  }

  /// The permissions of these users in a sharded keyspace.
  public KeyspaceRights rightsIn(String keyspace) {
    return new KeyspaceRights(auth, keyspace);
  }

  /// Runs `next` if the caller has any permission in a sharded keyspace, otherwise fails `reply`.
  /// Only the role `root` needs no recent contact with the leader. Any thread may call it.
  ///
  /// @param writes whether it must be a permission to write
  public void requirePermissionIn(String keyspace, boolean writes, Reply<?> reply, Runnable next) {
    requests.start(
        reply, caller -> prove(caller, () -> admitTo(rightsIn(keyspace), writes, caller, next)));
  }

  private void admitTo(KeyspaceRights rights, boolean writes, Reply<?> reply, Runnable next) {
    var user = reply.caller().principal();
    Runnable decide = () -> decide(reply, rights.entryRefusal(user, writes), next);
    if (auth.rootRefusal(user) == null || user.equals(Principal.NOBODY)) {
      decide.run();
    } else if (rights.entryRefusal(user, writes) == null) {
      reads.awaitWithin(SHARDED_STALENESS_NANOS, reply, decide);
    } else {
      // The first permission may be on its way to this member.
      reads.await(reply, decide);
    }
  }

  /// Runs `next` if the caller has the role `root` after all changes that were acknowledged before
  /// the call, and otherwise fails `reply`. It is for requests that no replica checks again.
  public void requireLatestRoot(Reply<?> reply, Runnable next) {
    whetherEnforced(reply, _ -> requireRoot(reply, next));
  }

  /// Runs `next` if the caller may write all keys of `span` after all changes that were
  /// acknowledged before the call, and otherwise fails `reply`.
  public void requireWrite(Span span, Reply<?> reply, Runnable next) {
    whetherEnforced(
        reply,
        enforced -> {
          if (enforced) {
            check(reply, () -> auth.writeRefusal(reply.caller().principal(), span), next);
          } else {
            next.run();
          }
        });
  }

  /// Runs `next` as soon as this member knows the session of the caller, if there is one. Later
  /// requests of the caller can then be decided at once. Any thread may call it.
  public void prepare(Caller caller, Runnable next) {
    var reply = new OnBehalf<Void>(Reply.from(_ -> next.run(), _ -> next.run()), caller);
    requests.start(reply, sent -> prove(sent, next));
  }

  /// A signed token outlives the password that it was issued for.
  private @Nullable ErrorCode userRefusal(Caller caller) {
    var user = auth.user(caller.principal().name());
    return user != null && caller.principal().revision() < user.since()
        ? ErrorCode.INVALID_AUTH_TOKEN
        : nobody(caller);
  }

  /// Returns the error for a caller without a user, or null if there is one.
  static @Nullable ErrorCode nobody(Caller caller) {
    return caller.principal().equals(Principal.NOBODY) ? ErrorCode.USER_EMPTY : null;
  }

  /// Proves the caller and runs `next` if `refusal` then gives no reason against it.
  void check(Reply<?> reply, Supplier<@Nullable ErrorCode> refusal, Runnable next) {
    prove(
        reply,
        () -> {
          var why = outdated(reply.caller());
          decide(reply, why == null ? refusal.get() : why, next);
        });
  }

  /// Proves the caller without waiting, and returns the reason against it, or null if there is
  /// none. A session that this member does not know yet counts as invalid.
  ///
  /// @param latest whether a signed token must be newer than all changes of users
  @Nullable ErrorCode refusal(
      Caller caller, boolean latest, Supplier<@Nullable ErrorCode> refusal) {
    if (!auth.enabled()) {
      return null;
    }
    if (!proveNow(caller)) {
      return ErrorCode.INVALID_AUTH_TOKEN;
    }
    var why = latest ? outdated(caller) : null;
    return why == null ? refusal.get() : why;
  }

  static void decide(Reply<?> reply, @Nullable ErrorCode refusal, Runnable next) {
    if (refusal == null) {
      next.run();
    } else {
      reply.failed(new ConcordException(refusal));
    }
  }

  /// A signed token admits requests for keys only as long as no user or role has changed. That of
  /// an external user has the revision of its roles.
  private @Nullable ErrorCode outdated(Caller caller) {
    var principal = caller.principal();
    var user = verifier == null ? null : auth.user(principal.name());
    return verifier != null
            && caller.credentials() instanceof CallerCredentials.Token
            && principal.revision() < auth.revision()
            && (user == null || user.logins().isEmpty())
            && SessionToken.of(caller.credentials()) == null
        ? ErrorCode.AUTH_REVISION_OLD
        : null;
  }

  /// Runs `next` once the caller's user is known, or fails `reply` if its token is invalid.
  void prove(Reply<?> reply, Runnable next) {
    if (!auth.enabled() || proveNow(reply.caller())) {
      next.run();
    } else if (isAhead(reply.caller().credentials())) {
      reads.await(
          reply,
          () ->
              decide(reply, proveNow(reply.caller()) ? null : ErrorCode.INVALID_AUTH_TOKEN, next));
    } else {
      reply.failed(new ConcordException(ErrorCode.INVALID_AUTH_TOKEN));
    }
  }

  /// Waits until all acknowledged changes are applied here. Then runs `next` once the caller's user
  /// is known, or fails `reply` if its token is invalid.
  void proveLatest(Reply<?> reply, Runnable next) {
    reads.await(reply, () -> prove(reply, next));
  }

  /// Whether the login of a token may not be applied here yet.
  private boolean isAhead(CallerCredentials credentials) {
    if (!(credentials instanceof CallerCredentials.Token(var text))) {
      return false;
    }
    var token = SessionToken.parse(text);
    return token == null
        ? verifier != null && verifier.verify(text) != null
        : Long.compareUnsigned(token.index(), shard.applied().last().index()) > 0;
  }

  /// Returns false if the caller has an invalid token.
  private boolean proveNow(Caller caller) {
    if (caller.equals(Caller.CLUSTER)) {
      return true;
    }
    var principal =
        switch (caller.credentials()) {
          case CallerCredentials.None() -> Principal.NOBODY;
          case CallerCredentials.Certificate(var user) ->
              user.isEmpty() ? Principal.NOBODY : new Principal(user, auth.revision());
          case CallerCredentials.BoundCertificate(var bound, var user) ->
              bound != keyspace || user.isEmpty()
                  ? Principal.NOBODY
                  : new Principal(user, auth.revision());
          case CallerCredentials.Token(var text) -> user(text, true);
        };
    if (principal != null) {
      caller.proved(principal);
    }
    return principal != null;
  }

  boolean isExternal(Principal by) {
    var user = auth.user(by.name());
    return user != null && user.isExternal();
  }

  /// Whether a token has become invalid. This is no use of its session.
  boolean hasEnded(CallerCredentials credentials) {
    return credentials instanceof CallerCredentials.Token(var text) && user(text, false) == null;
  }

  private @Nullable Principal user(String text, boolean uses) {
    var token = SessionToken.parse(text);
    if (token == null && verifier != null) {
      var principal = verifier.verify(text, scope());
      // The token outlives its user, which a deletion or a restore can remove.
      return principal == null || auth.user(principal.name()) == null ? null : principal;
    }
    var login = token == null ? null : auth.sessions().find(token.secret(), token.index(), uses);
    return login == null || isExternal(login)
        ? login
        : new Principal(login.name(), auth.revision());
  }

  /// The id of the keyspace whose users this checks.
  public int keyspace() {
    return keyspace;
  }
}
