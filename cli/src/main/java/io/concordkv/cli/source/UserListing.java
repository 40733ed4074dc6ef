package io.concordkv.cli.source;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.authpb.Permission;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// The users and roles of a store as its API shows them, which is without passwords.
///
/// @param users the roles of each user
/// @param roles the permissions of each role. The role `root` is left out: it needs none
public record UserListing(
    SortedMap<String, Set<String>> users, SortedMap<String, Set<Permission>> roles) {
  /// It needs the role root if the store requires a login.
  public static UserListing of(ConcordClient client) {
    var auth = client.auth();
    var users = new TreeMap<String, Set<String>>();
    for (var user : auth.users().getUsersList()) {
      users.put(user, new TreeSet<>(auth.user(user).getRolesList()));
    }
    var roles = new TreeMap<String, Set<Permission>>();
    for (var role : auth.roles().getRolesList()) {
      if (!role.equals("root")) {
        roles.put(role, new LinkedHashSet<>(auth.role(role).getPermList()));
      }
    }
    return new UserListing(users, roles);
  }

  /// Whether authentication is enabled. `AuthStatus` needs the role root, and etcd 3.4 lacks it.
  /// But every release refuses the login of an unknown user exactly if authentication is enabled.
  public static boolean requiresLogin(ClientOptions store) {
    var nobody = store.withUser("concord-probe-" + UUID.randomUUID(), "none");
    try (var stranger = ConcordClient.open(nobody)) {
      var _ = stranger.lease().timeToLive(1, false);
      return false;
    } catch (ClientException.Rejected e) {
      if (e.isTemporary()) {
        throw e;
      }
      return true;
    }
  }

  /// The users and roles that are not equal in `other`, as in `the user ann`.
  public List<String> differences(UserListing other) {
    var found = new ArrayList<String>();
    unequal(users, other.users).forEach(name -> found.add("the user " + name));
    unequal(roles, other.roles).forEach(name -> found.add("the role " + name));
    return found;
  }

  private static Stream<String> unequal(Map<String, ?> a, Map<String, ?> b) {
    return Stream.concat(a.keySet().stream(), b.keySet().stream())
        .distinct()
        .filter(name -> !Objects.equals(a.get(name), b.get(name)));
  }
}
