package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares all decisions with a model after each change of users and roles. There are few names,
/// so users and roles are often deleted and created again while their old identities stay in use.
final class AuthStoreProperty {
  private static final List<String> LOCAL = List.of("ann", "bob");
  private static final String EXTERNAL = "ldap/eve";
  private static final List<String> ROLES = List.of("r", "s");
  private static final List<String> KEYSPACES = List.of(AuthRole.OWN_KEYSPACE, "x", "y");
  private static final int LETTERS = 4;

  /// No two of them have the same first key, so a grant replaces the earlier one of its span.
  private static final List<Keys> GRANTABLE =
      List.of(Keys.one(0), Keys.range(1, 3), Keys.one(2), Keys.range(3, LETTERS));

  @Test
  @Tag("scaled")
  void each_identity_has_exactly_the_rights_of_its_current_roles() {
    Gen.check(Repetitions.seeds(12, 120), gen -> new Run(gen).run());
  }

  /// @param bits two for each letter: its key, and all keys up to the next letter
  private record Keys(Span span, int bits) {
    static Bytes letter(int number) {
      return Bytes.of(Character.toString('a' + number));
    }

    static Keys one(int number) {
      return new Keys(Span.of(letter(number)), 1 << (2 * number));
    }

    static Keys range(int from, int to) {
      return new Keys(new Span(letter(from), letter(to)), (1 << (2 * to)) - (1 << (2 * from)));
    }
  }

  /// The keys to read and to write, as in [Keys].
  private record Rights(int read, int write) {
    static final Rights NONE = new Rights(0, 0);
    static final Rights ALL = new Rights(-1, -1);

    Rights plus(Rights other) {
      return new Rights(read | other.read, write | other.write);
    }

    boolean covers(Rights other) {
      return plus(other).equals(this);
    }
  }

  private record Grant(String role, String keyspace, Keys keys) {}

  /// A proof of a user. Those of a local user share one set of roles.
  private static final class Identity {
    final Principal principal;
    final Set<String> roles;
    boolean valid = true;
    long loginIndex;

    Identity(Principal principal, Set<String> roles) {
      this.principal = principal;
      this.roles = roles;
    }

    boolean isRoot() {
      return valid && roles.contains(AuthRole.ROOT);
    }
  }

  private static final class Run {
    private final Gen gen;
    private final SimEnv env;
    private final Engine engine;
    private AuthStore auth;

    /// A member that has missed all changes since the last restart, and then gets a snapshot.
    private AuthStore behind;

    private long index;
    private boolean narrowed;

    private final Map<String, Set<String>> users = new TreeMap<>();
    private final Set<String> roles = new TreeSet<>();
    private final Map<Grant, Rights> grants = new LinkedHashMap<>();
    private final List<Identity> identities = new ArrayList<>();
    private long deletedMillis = -1;

    /// The needs of the request that is being drawn.
    private Rights needs = Rights.NONE;

    private boolean attaches;
    private List<Integer> leased = List.of();

    Run(Gen gen) {
      this.gen = gen;
      env = new Simulation(gen.seed()).withoutFaultSites().env("n");
      engine = LsmEngine.open(env, "auth", LsmOptions.DEFAULT);
      auth = open();
      behind = open();
    }

    private AuthStore open() {
      var opened = new AuthStore(new UserSessions(env.clock()));
      opened.load(engine);
      opened.whenNarrowed(() -> narrowed = true);
      return opened;
    }

    void run() {
      expect(new AuthChange.ResetRoot(PasswordHash.NONE), true);
      for (int step = 0; step < 300; step++) {
        var known = List.copyOf(identities);
        var before = known.stream().map(this::rights).toList();
        narrowed = false;
        long revision = auth.revision();
        change();
        for (int i = 0; i < known.size(); i++) {
          var after = rights(known.get(i));
          for (int k = 0; k < after.size(); k++) {
            assertThat(narrowed || after.get(k).covers(before.get(i).get(k)))
                .as("streams learn of a loss of rights")
                .isTrue();
          }
          if (!after.equals(before.get(i)) && !known.get(i).principal.name().equals(EXTERNAL)) {
            assertThat(auth.revision()).as("signed tokens end").isGreaterThan(revision);
          }
        }
        assertThat(auth.hasPermissionsIn("x"))
            .isEqualTo(grants.keySet().stream().anyMatch(grant -> grant.keyspace.equals("x")));
        if (gen.oneIn(25)) {
          restart();
        }
        if (identities.size() > 6) {
          identities.remove(gen.below(identities.size()));
        }
        identities.forEach(this::compare);
      }
      engine.close();
    }

    private void restart() {
      var copy = auth.copy();
      long bytes = auth.bytes();
      boolean external = auth.hasExternalRows();
      narrowed = false;
      behind.load(engine);
      assertThat(narrowed).isTrue();
      auth = gen.flag() ? behind : open();
      behind = open();
      identities.forEach(each -> each.loginIndex = 0);
      // The cache of this member will be stale.
      identities.forEach(each -> behind.readRefusal(each.principal, Keys.one(0).span));
      auth.sessions().closeAll();
      assertThat(auth.roleNames()).containsExactlyElementsOf(roles);
      assertThat(auth.userNames()).containsAll(users.keySet()).hasSize(users.size() + 1);
      assertThat(auth.hasExternalRows()).isEqualTo(external);
      assertThat(auth.copy()).isEqualTo(copy);
      assertThat(auth.bytes()).isEqualTo(bytes);
    }

    private @Nullable ErrorCode apply(AuthChange change, Principal by) {
      var batch = new WriteBatch();
      var refusal = auth.apply(change, by, ++index, batch);
      engine.write(batch);
      return refusal;
    }

    /// Lets a caller without the role `root` try the change first. Returns `accepted`.
    private boolean expect(AuthChange change, boolean accepted) {
      var copy = auth.copy();
      for (var other : identities) {
        if (!other.isRoot() && gen.oneIn(3)) {
          assertThat(apply(change, other.principal)).as("%s", change).isNotNull();
        }
      }
      if (auth.enabled()) {
        assertThat(apply(change, Principal.NOBODY)).isEqualTo(ErrorCode.USER_EMPTY);
      }
      assertThat(auth.copy()).isEqualTo(copy);
      assertThat(apply(change, Principal.CLUSTER) == null).as("%s", change).isEqualTo(accepted);
      return accepted;
    }

    private void change() {
      var user = gen.oneOf(LOCAL);
      var role = gen.oneOf(ROLES);
      switch (gen.weighted(6, 2, 1, 6, 2, 10, 3, 24, 8, 8, 1, 1)) {
        case 0 -> {
          var add = new AuthChange.AddUser(user, PasswordHash.NONE, false);
          if (expect(add, !users.containsKey(user))) {
            users.put(user, new TreeSet<>());
          }
        }
        case 1 -> {
          expect(new AuthChange.DeleteUser(user), users.remove(user) != null);
          identitiesOf(user).forEach(each -> each.valid = false);
        }
        case 2 -> {
          expect(new AuthChange.ChangePassword(user, PasswordHash.NONE), users.containsKey(user));
          identitiesOf(user).forEach(each -> each.valid = false);
        }
        case 3 -> expect(new AuthChange.AddRole(role), roles.add(role));
        case 4 -> {
          expect(new AuthChange.DeleteRole(role), roles.remove(role));
          grants.keySet().removeIf(grant -> grant.role.equals(role));
          users.values().forEach(held -> held.remove(role));
          identities.forEach(each -> each.roles.remove(role));
        }
        case 5 -> grantRole(user, gen.oneIn(12) ? AuthRole.ROOT : role);
        case 6 -> revokeRole(gen.oneIn(3) ? EXTERNAL : user, gen.oneIn(3) ? AuthRole.ROOT : role);
        case 7 -> changePermission(new Grant(role, gen.oneOf(KEYSPACES), gen.oneOf(GRANTABLE)));
        case 8 -> login(user);
        case 9 -> enroll();
        case 10 -> {
          boolean exists = users.remove(EXTERNAL) != null;
          long millis = index;
          if (expect(new AuthChange.DeleteExternal(EXTERNAL, millis), exists)) {
            deletedMillis = millis;
          }
          identitiesOf(EXTERNAL).forEach(each -> each.valid = false);
        }
        default -> {
          if (gen.flag()) {
            expect(new AuthChange.RevokeAllIn("x"), true);
            grants.keySet().removeIf(grant -> grant.keyspace.equals("x"));
          } else {
            expect(new AuthChange.ResetRoot(PasswordHash.NONE), true);
            identities.forEach(each -> each.valid = false);
          }
        }
      }
    }

    private Stream<Identity> identitiesOf(String user) {
      return identities.stream().filter(each -> each.principal.name().equals(user));
    }

    private void grantRole(String user, String role) {
      var held = users.get(user);
      boolean exists = role.equals(AuthRole.ROOT) || roles.contains(role);
      if (expect(new AuthChange.GrantRole(user, role), held != null && exists) && held != null) {
        held.add(role);
      }
    }

    private void revokeRole(String user, String role) {
      var _ = apply(new AuthChange.RevokeRole(user, role), Principal.CLUSTER);
      users.getOrDefault(user, new TreeSet<>()).remove(role);
      identitiesOf(user).forEach(each -> each.roles.remove(role));
    }

    private void changePermission(Grant grant) {
      boolean own = grant.keyspace.isEmpty();
      if (gen.oneIn(5)) {
        var revoke = new AuthChange.RevokePermission(grant.role, grant.keys.span);
        expect(
            own ? revoke : new AuthChange.RevokeIn(grant.keyspace, revoke),
            grants.remove(grant) != null);
        return;
      }
      int type = gen.oneOf(RolePermission.READ, RolePermission.WRITE, RolePermission.READ_WRITE);
      var add =
          new AuthChange.GrantPermission(grant.role, new RolePermission(type, grant.keys.span));
      if (expect(
          own ? add : new AuthChange.GrantIn(grant.keyspace, add), roles.contains(grant.role))) {
        grants.put(
            grant,
            new Rights(
                type == RolePermission.WRITE ? 0 : grant.keys.bits,
                type == RolePermission.READ ? 0 : grant.keys.bits));
      }
    }

    private static Bytes secret(long index) {
      return Bytes.of("secret " + index);
    }

    /// Checks a password now, and completes a login whose password was checked earlier.
    private void login(String user) {
      var held = users.get(user);
      if (held != null) {
        identities.add(new Identity(new Principal(user, auth.revision()), held));
      }
      var checked = identitiesOf(user).toList();
      if (!checked.isEmpty()) {
        var identity = gen.oneOf(checked);
        var refusal = apply(new AuthChange.Login(user, secret(index + 1), 0), identity.principal);
        assertThat(refusal == null).as("a login is accepted").isEqualTo(identity.valid);
        identity.loginIndex = index;
      }
    }

    private void enroll() {
      var claimed = ROLES.stream().filter(_ -> !gen.oneIn(3)).toList();
      var proved = claimed.stream().filter(roles::contains).toList();
      long issued = gen.oneOf(AuthChange.Enroll.PRESENT, index, Math.max(0, deletedMillis));
      boolean accepted =
          issued > deletedMillis && (users.containsKey(EXTERNAL) || !proved.isEmpty());
      if (!expect(new AuthChange.Enroll(EXTERNAL, claimed, issued), accepted)) {
        return;
      }
      users.putIfAbsent(EXTERNAL, new TreeSet<>());
      if (issued == AuthChange.Enroll.PRESENT) {
        identitiesOf(EXTERNAL).forEach(each -> each.roles.retainAll(proved));
      }
      if (!proved.isEmpty()) {
        long revision = Objects.requireNonNull(auth.user(EXTERNAL)).revisionWith(proved);
        identities.add(new Identity(new Principal(EXTERNAL, revision), new TreeSet<>(proved)));
      }
    }

    private List<Rights> rights(Identity identity) {
      return KEYSPACES.stream().map(keyspace -> rights(identity, keyspace)).toList();
    }

    private Rights rights(Identity identity, String keyspace) {
      var all = identity.isRoot() ? Rights.ALL : Rights.NONE;
      for (var grant : grants.entrySet()) {
        if (identity.valid
            && identity.roles.contains(grant.getKey().role)
            && grant.getKey().keyspace.equals(keyspace)) {
          all = all.plus(grant.getValue());
        }
      }
      return all;
    }

    private void compare(Identity identity) {
      var by = identity.principal;
      same(auth.rootRefusal(by), identity.isRoot(), by, "root");
      if (identity.loginIndex > 0) {
        var session = auth.sessions().find(secret(identity.loginIndex), identity.loginIndex, false);
        assertThat(session).isEqualTo(identity.valid ? by : null);
      }
      for (var keyspace : KEYSPACES) {
        var held = rights(identity, keyspace);
        var rights = new KeyspaceRights(auth, keyspace);
        same(rights.entryRefusal(by, true), held.write != 0, by, "any write");
        same(rights.entryRefusal(by, false), !held.equals(Rights.NONE), by, "any access");
        var keys = keys();
        if (keyspace.isEmpty()) {
          same(auth.readRefusal(by, keys.span), held.covers(new Rights(keys.bits, 0)), by, keys);
          same(auth.writeRefusal(by, keys.span), held.covers(new Rights(0, keys.bits)), by, keys);
        }
        var readable = rights.readable(by, Keys.range(0, LETTERS).span);
        for (int letter = 0; letter < LETTERS; letter++) {
          var key = Keys.one(letter);
          assertThat(readable.stream().anyMatch(part -> part.contains(key.span.key())))
              .isEqualTo((held.read & key.bits) != 0);
        }
        compareOperations(by, held, rights);
      }
    }

    private void compareOperations(Principal by, Rights held, KeyspaceRights rights) {
      leased = gen.list(2, each -> each.below(LETTERS));
      var rules = new OperationRules(rights, _ -> leased.stream().map(Keys::letter).toList());
      same(rules.readLease(by, 1), held.covers(new Rights(leasedBits(), 0)), by, leased);
      var revoke = new Mutation.RevokeLease(1);
      same(rules.refusal(by, revoke), held.covers(new Rights(0, leasedBits())), by, leased);
      needs = Rights.NONE;
      attaches = false;
      if (operation(2) instanceof Mutation mutation) {
        same(rules.refusal(by, mutation), held.covers(needs), by, mutation);
        assertThat(OperationRules.dependsOnLeases(mutation)).isEqualTo(attaches);
      }
    }

    private static void same(
        @Nullable ErrorCode refusal, boolean permitted, Principal by, Object request) {
      if ((refusal == null) != permitted) {
        throw new AssertionError(by + " gets the refusal " + refusal + " for " + request);
      }
    }

    private int leasedBits() {
      return leased.stream().mapToInt(each -> Keys.one(each).bits).reduce(0, (a, b) -> a | b);
    }

    private Keys keys() {
      int from = gen.below(LETTERS);
      return gen.flag() ? Keys.one(from) : Keys.range(from, gen.between(from + 1, LETTERS));
    }

    private Span need(Keys keys, boolean reads, boolean writes) {
      needs = needs.plus(new Rights(reads ? keys.bits : 0, writes ? keys.bits : 0));
      return keys.span;
    }

    private Operation operation(int depth) {
      boolean previous = gen.flag();
      return switch (gen.below(depth > 0 ? 5 : 3)) {
        case 0 -> new Operation.Range(RangeQuery.of(need(keys(), true, false)));
        case 1 -> new Operation.DeleteRange(need(keys(), previous, true), previous);
        case 2 -> {
          int lease = gen.below(2);
          attaches |= lease != 0;
          needs = needs.plus(new Rights(0, lease * leasedBits()));
          var key = need(Keys.one(gen.below(LETTERS)), previous, true).key();
          yield new Operation.Put(key, Bytes.EMPTY, lease, previous, false, false);
        }
        default ->
            new Operation.GuardedCommit(
                gen.list(1, _ -> comparison()),
                gen.list(2, _ -> operation(depth - 1)),
                gen.list(1, _ -> operation(depth - 1)));
      };
    }

    private Compare comparison() {
      var span = need(keys(), true, false);
      return new Compare(span, Compare.Target.VERSION, Compare.Result.EQUAL, 0, Bytes.EMPTY);
    }
  }
}
