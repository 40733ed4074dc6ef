package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wrapper.Lifetime;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The replicated users, roles and permissions of a shard, and whether they are enforced.
///
/// The revision counts the changes and begins at 1. Each method that decides returns the reason of
/// a refusal, or null.
public final class AuthStore {
  private static final long FIRST_REVISION = 1;

  private final UserSessions sessions;
  private final TreeMap<String, AuthUser> users = new TreeMap<>();
  private final TreeMap<String, AuthRole> roles = new TreeMap<>();

  private final RightsCache rights = new RightsCache(roles);
  private final RoleChanges roleChanges = new RoleChanges(this, users, roles);
  private final DeletedUsers deleted = new DeletedUsers(DeletedUsers.MAX_USERS);

  /// The number of users with [AuthUser#logins].
  private int enrolled;

  /// The size of the users and roles.
  private long bytes;

  /// Whether permissions are enforced.
  private boolean enabled;

  /// The revision of users and roles, which each change raises.
  private long revision = FIRST_REVISION;

  private final List<Consumer<Boolean>> observers = new ArrayList<>();
  private final List<Runnable> resetObservers = new ArrayList<>();

  /// Runs after a change that may have taken a permission away.
  private Runnable narrowed = () -> {};

  /// Gets the secret of each session that ends.
  private Consumer<Bytes> loggedOut = _ -> {};

  public AuthStore(UserSessions sessions) {
    this.sessions = sessions;
  }

  /// Replaces the content with that of `engine`.
  public void load(Engine engine) {
    users.clear();
    roles.clear();
    rights.clear();
    bytes = 0;
    enrolled = 0;
    deleted.load(engine);
    var stored = engine.get(StoredAuth.SWITCH);
    var state =
        stored == null
            ? new StoredAuth.Switch(false, FIRST_REVISION)
            : StoredAuth.decodeSwitch(stored);
    enabled(state.enabled());
    revision = state.revision();
    try (var cursor = engine.scan(StoredAuth.ALL_USERS, Order.ASCENDING)) {
      while (cursor.next()) {
        var user = StoredAuth.decodeUser(cursor.value().detached());
        count(user, users.put(user.name(), user));
      }
    }
    try (var cursor = engine.scan(StoredAuth.ALL_ROLES, Order.ASCENDING)) {
      while (cursor.next()) {
        var role = StoredAuth.decodeRole(cursor.value().detached());
        bytes += AuthSizes.of(role) - AuthSizes.of(roles.put(role.name(), role));
      }
    }
    // The skipped entries may have ended any session.
    sessions.closeAll();
    narrowed.run();
  }

  private void count(@Nullable AuthUser added, @Nullable AuthUser removed) {
    bytes += AuthSizes.of(added) - AuthSizes.of(removed);
    enrolled += added == null || added.logins().isEmpty() ? 0 : 1;
    enrolled -= removed == null || removed.logins().isEmpty() ? 0 : 1;
  }

  /// Whether there are rows of [AuthChange.OfExternal], which are stored by format 6 or later.
  public boolean hasExternalRows() {
    return enrolled > 0 || deleted.size() > 0;
  }

  /// Sets the task that runs after each change by which a caller may have lost access.
  public void whenNarrowed(Runnable task) {
    narrowed = task;
  }

  /// Sets the task that gets the hashed secret of each session that a logout ends.
  public void whenLoggedOut(Consumer<Bytes> task) {
    loggedOut = task;
  }

  /// Whether permissions are enforced.
  public boolean enabled() {
    return enabled;
  }

  /// Reports to `observer`, now and at each change, whether permissions are enforced.
  public void observe(Consumer<Boolean> observer) {
    observers.add(observer);
    observer.accept(enabled);
  }

  /// Reports whether permissions are enforced, now and at each change, until `owner` ends.
  public void observe(Lifetime owner, Consumer<Boolean> observer) {
    owner.register(observers, observer);
    observer.accept(enabled);
  }

  /// Runs `observer` at each [AuthChange.ResetRoot].
  public void observeResets(Runnable observer) {
    resetObservers.add(observer);
  }

  private void enabled(boolean now) {
    enabled = now;
    observers.forEach(observer -> observer.accept(now));
  }

  public long revision() {
    return revision;
  }

  /// Whether the store was ever changed. Such a state is stored by format 2 or later.
  public boolean used() {
    return enabled || revision > FIRST_REVISION;
  }

  /// The size of the users and roles in bytes.
  public long bytes() {
    return bytes;
  }

  /// The approximate memory for them, for the cached rights and for the sessions.
  public long memoryBytes() {
    return 2 * bytes + AuthSizes.ofItems(2L * (sessions.size() + deleted.size()) + rights.items());
  }

  public UserSessions sessions() {
    return sessions;
  }

  public @Nullable AuthUser user(String name) {
    return users.get(name);
  }

  /// The user of `by`, with the roles that count for it.
  public @Nullable AuthUser userOf(Principal by) {
    var user = users.get(by.name());
    if (user == null || user.logins().isEmpty()) {
      return user;
    }
    // This member may not know the login yet.
    return by.revision() > revision ? user.with(List.of()) : user.at(by.revision());
  }

  /// The existing roles among `names`, in byte order.
  public List<String> existingRoles(List<String> names) {
    return sorted(
        names.stream()
            .distinct()
            .filter(role -> role.equals(AuthRole.ROOT) || roles.containsKey(role))
            .toList());
  }

  /// Whether another system may vouch for `name`, with a proof that it issued at that time.
  public @Nullable ErrorCode enrollRefusal(String name, long issuedMillis) {
    var user = users.get(name);
    if (user != null && !user.isExternal()) {
      return ErrorCode.USER_EXISTS;
    }
    return deleted.wasDeletedSince(name, issuedMillis) ? ErrorCode.USER_NOT_FOUND : null;
  }

  public @Nullable AuthRole role(String name) {
    return roles.get(name);
  }

  /// All users and roles.
  public AuthCopy copy() {
    return new AuthCopy(
        enabled,
        revision,
        userNames().stream().map(users::get).toList(),
        roleNames().stream().map(roles::get).toList(),
        deleted.millis);
  }

  /// The names of all users, in byte order.
  public List<String> userNames() {
    return sorted(users.keySet().stream().toList());
  }

  /// The names of all roles, in byte order.
  public List<String> roleNames() {
    return sorted(roles.keySet().stream().toList());
  }

  static List<String> sorted(List<String> names) {
    return names.stream().sorted(Comparator.comparing(Bytes::of)).toList();
  }

  /// Whether `by` may read `span`.
  public @Nullable ErrorCode readRefusal(Principal by, Span span) {
    return refusal(by, AuthRole.OWN_KEYSPACE, granted -> granted.read(span));
  }

  /// Whether `by` may write `span`.
  public @Nullable ErrorCode writeRefusal(Principal by, Span span) {
    return refusal(by, AuthRole.OWN_KEYSPACE, granted -> granted.write(span));
  }

  @Nullable ErrorCode refusal(Principal by, String keyspace, Predicate<UserRights> suffice) {
    if (!enabled || by.equals(Principal.CLUSTER)) {
      return null;
    }
    if (by.equals(Principal.NOBODY)) {
      return ErrorCode.USER_EMPTY;
    }
    var user = userOf(by);
    if (user == null) {
      return ErrorCode.PERMISSION_DENIED;
    }
    if (by.revision() < user.since()) {
      return ErrorCode.INVALID_AUTH_TOKEN;
    }
    if (user.isRoot()) {
      return null;
    }
    return suffice.test(rights.of(user, keyspace, bytes)) ? null : ErrorCode.PERMISSION_DENIED;
  }

  /// Whether a role has a permission in a sharded keyspace.
  public boolean hasPermissionsIn(String keyspace) {
    return roles.values().stream().anyMatch(role -> role.sharded().containsKey(keyspace));
  }

  /// Whether `by` has the role `root`.
  public @Nullable ErrorCode rootRefusal(Principal by) {
    if (!enabled || by.equals(Principal.CLUSTER)) {
      return null;
    }
    if (by.equals(Principal.NOBODY)) {
      return ErrorCode.USER_EMPTY;
    }
    var user = userOf(by);
    if (user == null) {
      return ErrorCode.USER_NOT_FOUND;
    }
    if (by.revision() < user.since()) {
      return ErrorCode.INVALID_AUTH_TOKEN;
    }
    return user.isRoot() ? null : ErrorCode.PERMISSION_DENIED;
  }

  /// Applies a change on behalf of `by`. A refused change has no effect.
  ///
  /// @param index log position of the change
  public @Nullable ErrorCode apply(AuthChange change, Principal by, long index, WriteBatch batch) {
    if (change instanceof AuthChange.Login login) {
      return login(login, by, index, sessions.wallMillis());
    }
    var refused = rootRefusal(by);
    if (refused == null) {
      refused = apply(change, batch);
      rights.clear();
    }
    if (refused == null
        && !(change instanceof AuthChange.AddUser
            || change instanceof AuthChange.GrantRole
            || (change instanceof AuthChange.Enroll login
                && login.issuedMillis() != AuthChange.Enroll.PRESENT))) {
      narrowed.run();
    }
    return refused;
  }

  /// Applies a login. Its time decides about the session on this member, and about no row.
  public @Nullable ErrorCode login(
      AuthChange.Login login, Principal by, long index, long proposedAtMillis) {
    if (login.isLogout()) {
      sessions.end(login.secret());
      loggedOut.accept(login.secret());
      return null;
    }
    var refused = loginRefusal(login.user(), by.revision());
    var user = users.get(login.user());
    if (refused == null && user != null) {
      sessions.open(user, login, index, by.revision(), proposedAtMillis);
    }
    return refused;
  }

  /// Whether `name` may log in, with a password that was checked at `checkedRevision`.
  public @Nullable ErrorCode loginRefusal(String name, long checkedRevision) {
    if (!enabled) {
      return ErrorCode.AUTH_NOT_ENABLED;
    }
    var user = users.get(name);
    if (user == null) {
      return ErrorCode.LOGIN_FAILED;
    }
    if (user.passwordless()) {
      return ErrorCode.LOGIN_WITHOUT_PASSWORD;
    }
    return checkedRevision < user.since() ? ErrorCode.AUTH_REVISION_OLD : null;
  }

  private @Nullable ErrorCode apply(AuthChange change, WriteBatch batch) {
    return switch (change) {
      case AuthChange.Enable() -> enable(batch);
      case AuthChange.Disable() -> disable(batch);
      case AuthChange.AddUser add -> addUser(add, batch);
      case AuthChange.DeleteUser(var name) -> deleteUser(name, batch);
      case AuthChange.ChangePassword(var name, var password) ->
          changePassword(name, password, batch);
      case AuthChange.GrantRole(var user, var role) -> roleChanges.grantRole(user, role, batch);
      case AuthChange.RevokeRole(var user, var role) -> roleChanges.revokeRole(user, role, batch);
      case AuthChange.AddRole(var name) -> roleChanges.addRole(name, batch);
      case AuthChange.DeleteRole(var name) -> roleChanges.deleteRole(name, batch);
      case AuthChange.GrantPermission(var role, var permission) ->
          roleChanges.grantPermission(role, AuthRole.OWN_KEYSPACE, permission, batch);
      case AuthChange.RevokePermission(var role, var span) ->
          roleChanges.revokePermission(role, AuthRole.OWN_KEYSPACE, span, batch);
      case AuthChange.GrantIn(var keyspace, var grant) ->
          roleChanges.grantPermission(grant.role(), keyspace, grant.permission(), batch);
      case AuthChange.RevokeIn(var keyspace, var revoke) ->
          roleChanges.revokePermission(revoke.role(), keyspace, revoke.span(), batch);
      case AuthChange.RevokeAllIn(var keyspace) -> roleChanges.revokeAll(keyspace, batch);
      case AuthChange.ResetRoot(var password) -> resetRoot(password, batch);
      case AuthChange.Enroll login -> roleChanges.enroll(login, batch);
      case AuthChange.DeleteExternal(var name, var millis) -> {
        var user = users.get(name);
        var refused = deleteUser(name, batch);
        if (refused == null && user != null && user.isExternal()) {
          deleted.add(name, millis, batch);
        }
        yield refused;
      }
      case AuthChange.Login _ -> null;
    };
  }

  private @Nullable ErrorCode enable(WriteBatch batch) {
    if (enabled) {
      return null;
    }
    var root = users.get(AuthUser.ROOT);
    if (root == null) {
      return ErrorCode.ROOT_USER_NOT_FOUND;
    }
    if (!root.isRoot()) {
      return ErrorCode.ROOT_ROLE_NOT_GRANTED;
    }
    enabled(true);
    putSwitch(batch);
    return null;
  }

  private @Nullable ErrorCode disable(WriteBatch batch) {
    if (enabled) {
      enabled(false);
      sessions.closeAll();
      changed(batch);
    }
    return null;
  }

  private @Nullable ErrorCode addUser(AuthChange.AddUser add, WriteBatch batch) {
    if (add.name().isEmpty()) {
      return ErrorCode.USER_EMPTY;
    }
    if (users.containsKey(add.name())) {
      return ErrorCode.USER_EXISTS;
    }
    changed(batch);
    put(
        AuthUser.withoutLogins(add.name(), add.password(), add.passwordless(), List.of(), revision),
        batch);
    return null;
  }

  private @Nullable ErrorCode deleteUser(String name, WriteBatch batch) {
    if (enabled && name.equals(AuthUser.ROOT)) {
      return ErrorCode.INVALID_AUTH_MANAGEMENT;
    }
    count(null, users.get(name));
    if (users.remove(name) == null) {
      return ErrorCode.USER_NOT_FOUND;
    }
    batch.delete(StoredAuth.user(name));
    sessions.close(name);
    changed(batch);
    return null;
  }

  private @Nullable ErrorCode changePassword(String name, PasswordHash password, WriteBatch batch) {
    var user = users.get(name);
    if (user == null) {
      return ErrorCode.USER_NOT_FOUND;
    }
    sessions.close(name);
    changed(batch);
    put(user.with(user.passwordless() ? PasswordHash.NONE : password, revision), batch);
    return null;
  }

  private @Nullable ErrorCode resetRoot(PasswordHash password, WriteBatch batch) {
    sessions.closeAll();
    changed(batch);
    put(
        AuthUser.withoutLogins(AuthUser.ROOT, password, false, List.of(AuthRole.ROOT), revision),
        batch);
    List.copyOf(users.values()).forEach(user -> put(user.with(user.password(), revision), batch));
    var refusal = enable(batch);
    resetObservers.forEach(Runnable::run);
    return refusal;
  }

  /// Users and roles are kept as read from their rows. Else they would retain frames of the log.
  void put(AuthUser user, WriteBatch batch) {
    var row = StoredAuth.encode(user);
    count(user, users.put(user.name(), StoredAuth.decodeUser(row)));
    batch.put(StoredAuth.user(user.name()), row);
  }

  void put(AuthRole role, WriteBatch batch) {
    var row = StoredAuth.encode(role);
    bytes += AuthSizes.of(role) - AuthSizes.of(roles.put(role.name(), StoredAuth.decodeRole(row)));
    batch.put(StoredAuth.role(role.name()), row);
  }

  void removeRole(String name, WriteBatch batch) {
    bytes -= AuthSizes.of(roles.remove(name));
    batch.delete(StoredAuth.role(name));
  }

  void changed(WriteBatch batch) {
    revision++;
    putSwitch(batch);
  }

  private void putSwitch(WriteBatch batch) {
    batch.put(StoredAuth.SWITCH, StoredAuth.encode(new StoredAuth.Switch(enabled, revision)));
  }
}
