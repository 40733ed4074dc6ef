package io.concordkv.cli.migrate;

import io.concordkv.base.ErrorCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.authpb.Permission;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/// Copies users, roles and permissions.
///
/// etcd never gives out passwords, not even as hashes. So each new user gets a random password that
/// nobody knows, and the operator sets the real one. Authentication stays off in the target until
/// then. A user who identifies with a certificate needs no password.
final class UserTransfer {
  private static final String ROOT = "root";
  private static final int PASSWORD_BYTES = 24;

  /// @param withoutPassword users who need a password
  /// @param roles number of roles
  record Result(List<String> withoutPassword, int roles) {}

  private final PatientClient source;
  private final PatientClient target;

  UserTransfer(PatientClient source, PatientClient target) {
    this.source = source;
    this.target = target;
  }

  /// The users and roles that both clusters have, except for root, as in `the user ann`.
  List<String> namesakes() throws InterruptedException {
    var found = new ArrayList<String>();
    common(client -> client.auth().users().getUsersList())
        .forEach(name -> found.add("the user " + name));
    common(client -> client.auth().roles().getRolesList())
        .forEach(name -> found.add("the role " + name));
    return found;
  }

  private List<String> common(Function<ConcordClient, List<String>> names)
      throws InterruptedException {
    var known = new HashSet<>(target.call(names));
    known.remove(ROOT);
    return source.call(names).stream().filter(known::contains).toList();
  }

  /// Adds what the target lacks. It never removes a user, role or permission there.
  ///
  /// @param secured whether the target requires a login. If not, its users may be those of an
  ///   interrupted run, so all of them need a password
  Result copy(boolean secured) throws InterruptedException {
    var roles = source.call(client -> client.auth().roles()).getRolesList();
    var knownRoles = new HashSet<>(target.call(client -> client.auth().roles()).getRolesList());
    for (var role : roles) {
      if (!role.equals(ROOT) && !knownRoles.contains(role)) {
        change(() -> target.call(client -> client.auth().addRole(role)));
      }
      copyPermissions(role);
    }
    var users = source.call(client -> client.auth().users()).getUsersList();
    var known = new HashSet<>(target.call(client -> client.auth().users()).getUsersList());
    var added = new ArrayList<String>();
    for (var user : users) {
      if (!known.contains(user)) {
        change(() -> target.call(client -> client.auth().addUser(user, unknownPassword())));
      }
      if (!secured || !known.contains(user)) {
        added.add(user);
      }
      copyRoles(user);
    }
    return new Result(added, roles.size());
  }

  private void copyPermissions(String role) throws InterruptedException {
    if (role.equals(ROOT)) {
      return;
    }
    Set<Permission> present =
        new HashSet<>(target.call(client -> client.auth().role(role)).getPermList());
    for (var permission : source.call(client -> client.auth().role(role)).getPermList()) {
      if (!present.contains(permission)) {
        change(() -> target.call(client -> client.auth().grantPermission(role, permission)));
      }
    }
  }

  private void copyRoles(String user) throws InterruptedException {
    var present = new HashSet<>(target.call(client -> client.auth().user(user)).getRolesList());
    for (var role : source.call(client -> client.auth().user(user)).getRolesList()) {
      if (!present.contains(role)) {
        change(() -> target.call(client -> client.auth().grantRole(user, role)));
      }
    }
  }

  private interface Write {
    Object run() throws InterruptedException;
  }

  /// Executes a change whose repetition fails because the user, role or permission exists.
  private static void change(Write write) throws InterruptedException {
    try {
      var _ = write.run();
    } catch (ClientException.OutcomeUnknown e) {
      try {
        var _ = write.run();
      } catch (ClientException.Rejected exists) {
        if (!ServerErrors.is(exists, ErrorCode.USER_EXISTS, ErrorCode.ROLE_EXISTS)) {
          throw exists;
        }
      }
    }
  }

  private static String unknownPassword() {
    var bytes = new byte[PASSWORD_BYTES];
    new SecureRandom().nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }
}
