package io.concordkv.node.copy;

import io.concordkv.base.ConcordException;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.SavedRoles;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the users of one restored keyspace, so that it admits nobody who is locked out now.
///
/// @param name its name after the restore
/// @param target its hidden copy, or `default`
/// @param replaced the present keyspace of this name
/// @param original the present keyspace of which it is a copy
/// @param guessed whether the plan does not name the original: it is that of a proof, or was stored
///   by format 5 or earlier
record ProtectionRules(
    String name,
    KeyspaceDescriptor target,
    @Nullable KeyspaceDescriptor replaced,
    @Nullable KeyspaceDescriptor original,
    boolean guessed) {
  private static final int MAX_NAMES = 100;

  /// The present protection of the keyspace `from`.
  ///
  /// @param users not enabled: only the cluster's root is admitted
  record Guard(String from, AuthCopy users) {}

  /// The keyspaces whose protection counts.
  Stream<KeyspaceDescriptor> models() {
    return Stream.concat(Stream.ofNullable(replaced), Stream.ofNullable(original));
  }

  /// The protection to keep, or null if the saved users apply. Throws if it cannot be kept.
  ///
  /// @param cluster the users of `default`
  /// @param tenants the users of the [#models] that have their own
  @Nullable Guard choose(AuthCopy cluster, Map<KeyspaceDescriptor, AuthCopy> tenants) {
    var inherited = guard(original, cluster, tenants);
    if (target.isSharded()) {
      checkSharded(cluster, tenants, inherited);
      return null;
    }
    var own = guard(replaced, cluster, tenants);
    return guessed ? chooseGuessed(cluster, own, inherited) : chooseNamed(own, inherited);
  }

  /// A sharded keyspace has the users of `default`. So no model may have users of its own, and no
  /// role may gain a permission through the new name. A guessed original does not count.
  private void checkSharded(
      AuthCopy cluster, Map<KeyspaceDescriptor, AuthCopy> tenants, @Nullable Guard inherited) {
    if (tenants.entrySet().stream()
        .anyMatch(
            each -> each.getValue().enabled() && (!guessed || each.getKey().equals(replaced)))) {
      throw DestinationCalls.refusal(
          "the saved keyspace is sharded, so it cannot keep the users of the current one. With --users=saved, it gets those of default");
    } else if (inherited != null
        && !guessed
        && cluster.roles().stream()
            .anyMatch(role ->
                !role.permissionsIn(inherited.from).containsAll(role.permissionsIn(name)))) {
      throw conflict(inherited);
    }
  }

  /// Chooses between the protection of the replaced keyspace and that of the original.
  ///
  /// | replaced | original | result |
  /// |---|---|---|
  /// | any | open or absent | as the replaced one |
  /// | open or absent | protected | as the original, without permissions for sharded keyspaces |
  /// | only root | protected | only root |
  /// | users | the same users | these users |
  /// | users | other users, or only root | rejected |
  private @Nullable Guard chooseNamed(@Nullable Guard own, @Nullable Guard inherited) {
    if (inherited == null) {
      return own;
    }
    var users = inherited.users.withoutSharded();
    if (own == null) {
      return new Guard(inherited.from, users);
    } else if (own.users.enabled() && !own.users.withoutSharded().equals(users)) {
      throw conflict(inherited);
    }
    return own;
  }

  /// The guess may be wrong, so the users of the original get no access. If only the original is
  /// protected, the copy admits only the cluster's root, which needs authentication.
  private static @Nullable Guard chooseGuessed(
      AuthCopy cluster, @Nullable Guard own, @Nullable Guard inherited) {
    if (own != null || inherited == null) {
      return own;
    } else if (!cluster.enabled()) {
      throw DestinationCalls.refusal(
          "this may be a copy of the protected keyspace "
              + inherited.from
              + ". Repeat it with the current release of `concord`");
    }
    return new Guard(inherited.from, AuthCopy.NONE);
  }

  private static @Nullable Guard guard(
      @Nullable KeyspaceDescriptor keyspace,
      AuthCopy cluster,
      Map<KeyspaceDescriptor, AuthCopy> tenants) {
    if (keyspace == null) {
      return null;
    }
    var users =
        keyspace.id() == KeyspaceDescriptor.DEFAULT.id()
            ? cluster
            : tenants.getOrDefault(keyspace, AuthCopy.NONE);
    return users.enabled() || cluster.enabled() ? new Guard(keyspace.name(), users) : null;
  }

  private ConcordException conflict(Guard inherited) {
    return DestinationCalls.refusal(
        "%s admits other users than %s. Choose a new name with --as, or give them the data with --users=target"
            .formatted(name, inherited.from));
  }

  /// Throws if the users of a namesake would gain protected data. A restore gives a keyspace a new
  /// id, so a common password hash shows the same owner: each hash has a random salt. Users without
  /// a password are known by their certificate or provider, so all of them must be saved users.
  ///
  /// @param namesake the present keyspace with the saved name, whose id is not the saved one
  /// @param guard the result of [#choose]
  void requireOwner(KeyspaceDescriptor namesake, @Nullable Guard guard, AuthCopy saved) {
    if (guard == null || !guard.users.enabled() || guard.users.users().equals(saved.users())) {
      return;
    }
    var hashes = guard.users.users().stream().map(AuthUser::password).collect(Collectors.toSet());
    var admitted =
        saved.users().stream()
            .filter(_ -> saved.enabled())
            .map(user -> Map.entry(user.name(), user.password()))
            .collect(Collectors.toSet());
    var gaining =
        guard.users.users().stream()
            .filter(user -> !admitted.contains(Map.entry(user.name(), user.password())))
            .findFirst();
    if (gaining.isPresent()
        && saved.users().stream()
            .map(AuthUser::password)
            .filter(hash -> !hash.equals(PasswordHash.NONE) && !hash.equals(PasswordHash.EXTERNAL))
            .noneMatch(hashes::contains)) {
      throw otherOwner(
          namesake,
          "they have no password in common, and the user "
              + gaining.get().name()
              + " is new or has another password. Keep the users of the backup with --users=saved"
              + (replaced == null
                  ? ""
                  : ", or give the data to the current users with --users=target"));
    }
  }

  /// Throws if a role has permissions in a sharded namesake that it lacked in the saved keyspace.
  void requireSavedPermissions(KeyspaceDescriptor namesake, SavedRoles roles) {
    for (var role : roles.present().roles()) {
      var had =
          roles.saved().roles().stream()
              .filter(each -> each.name().equals(role.name()) && roles.isSame(role.name()))
              .flatMap(each -> each.permissionsIn(namesake.name()).stream())
              .toList();
      if (!had.containsAll(role.permissionsIn(name))) {
        throw otherOwner(
            namesake,
            "the role %s would gain access. Choose a new name with --as, or accept that with --users=target"
                .formatted(role.name()));
      }
    }
  }

  /// Throws if a role would get the saved permissions of a namesake.
  void requireSavedRoles(SavedRoles roles) {
    for (var role : roles.present().roles()) {
      boolean gains =
          roles.saved().roles().stream()
              .filter(each -> each.name().equals(role.name()))
              .flatMap(each -> each.sharded().values().stream())
              .anyMatch(had -> !role.permissionsIn(name).containsAll(had));
      if (gains && !roles.isSame(role.name())) {
        throw DestinationCalls.refusal(
            "the role %s may be a new role with the old name: none of its users is proven to be a saved one. Restore without --users=saved: the command then prints the saved permissions"
                .formatted(role.name()));
      }
    }
  }

  /// Names the users that a restore of `default` would admit to this sharded keyspace. Throws if a
  /// role would gain permissions in a namesake of the saved keyspace.
  ///
  /// @param present the current keyspace with this name, or null if there is none
  /// @param same whether `present` is the saved keyspace
  static String returningAccess(
      String name, @Nullable KeyspaceDescriptor present, boolean same, SavedRoles roles) {
    for (var role : roles.saved().roles()) {
      // With a grant to a role without users, the operator confirms the owner.
      boolean counts = roles.isSame(role.name()) || !roles.isInUse(role.name());
      var has =
          roles.present().roles().stream()
              .filter(each -> counts && each.name().equals(role.name()))
              .flatMap(each -> each.permissionsIn(name).stream())
              .toList();
      if (present != null
          && present.isSharded()
          && !same
          && !has.containsAll(role.permissionsIn(name))) {
        throw otherOwner(
            present,
            "the saved role %s of default would gain access to it. Keep the current users, or drop that keyspace first. If it has the same owner, grant the saved permissions first%s"
                .formatted(
                    role.name(), counts ? "" : ", and revoke the role from its current users"));
      }
    }
    return "root, and these saved users of default: "
        + names(roles.saved().users())
        + (present == null ? ". They also get access to a new sharded keyspace of this name" : "");
  }

  private static ConcordException otherOwner(KeyspaceDescriptor namesake, String reason) {
    return DestinationCalls.refusal(
        "the current keyspace %s is not the saved one, and may have another owner: %s"
            .formatted(namesake.name(), reason));
  }

  /// Names the users of a restored tenant, or of `default`.
  static String access(@Nullable Guard guard, AuthCopy saved, boolean closed) {
    if (guard != null) {
      return guard.users.enabled()
          ? "the current users of " + guard.from + ": " + names(guard.users.users())
          : "only the cluster's root";
    } else if (saved.enabled()) {
      return "the saved users: " + names(saved.users());
    }
    return closed ? "only the cluster's root" : "everyone, without authentication";
  }

  /// Names the users of a sharded keyspace that is restored alone.
  ///
  /// @param granted the roles whose saved permissions return
  String shardedAccess(AuthCopy cluster, List<AuthRole> granted) {
    var roles =
        Stream.concat(
                granted.stream(),
                cluster.roles().stream().filter(role -> !role.permissionsIn(name).isEmpty()))
            .map(AuthRole::name)
            .collect(Collectors.toSet());
    return cluster.enabled()
        ? "these users of default: "
            + names(
                cluster.users().stream()
                    .filter(
                        user -> user.isRoot() || user.roles().stream().anyMatch(roles::contains))
                    .toList())
        : "everyone, without authentication";
  }

  private static String names(List<AuthUser> users) {
    return users.stream()
        .limit(MAX_NAMES)
        .map(AuthUser::name)
        .collect(Collectors.joining(", ", "", users.size() > MAX_NAMES ? " and more" : ""));
  }

  /// Tells the operator the result of [#choose].
  String note(@Nullable Guard guard, AuthCopy saved) {
    if (guard == null) {
      return "The keyspace %s has the users of the backup, and its authentication is %s"
          .formatted(name, saved.enabled() ? "on" : "off");
    }
    var kept =
        guard.users.enabled()
            ? "Kept the current users, roles and passwords of %s: %s has authentication"
                .formatted(guard.from, name)
            : "Kept the current protection of %s: only the cluster's root may use %s"
                .formatted(guard.from, name);
    return kept + ". --users=saved restores the users of the backup";
  }
}
