package io.concordkv.node.copy;

import io.concordkv.base.ConcordException;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the users of one restored keyspace, so that it admits nobody who is locked out now.
///
/// @param name its name after the restore
/// @param target its hidden copy, or `default`
/// @param replaced the present keyspace of this name
/// @param original the present keyspace of which it is a copy
/// @param guessed whether the command is of an older release, which does not name the original
record ProtectionRules(
    String name,
    KeyspaceDescriptor target,
    @Nullable KeyspaceDescriptor replaced,
    @Nullable KeyspaceDescriptor original,
    boolean guessed) {
  /// The present protection of the keyspace `from`.
  ///
  /// @param users not enabled: only the cluster's root is admitted
  record Guard(String from, AuthCopy users) {}

  /// The keyspaces whose protection counts.
  Stream<KeyspaceDescriptor> models() {
    return Stream.concat(Stream.ofNullable(replaced), Stream.ofNullable(original));
  }

  /// The protection to keep; null: the saved users apply. Throws if it cannot be kept.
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
      throw SinkCalls.refusal(
          "the saved keyspace is sharded, so it cannot keep the users of the present one. With --users=saved, it gets those of default");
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
      throw SinkCalls.refusal(
          "this may be a copy of the protected keyspace "
              + inherited.from
              + ". Repeat it with the present release of `concord`");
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
    boolean byCluster = cluster.enabled() && (keyspace.isSharded() || keyspace.settings().closed());
    return users.enabled() || byCluster ? new Guard(keyspace.name(), users) : null;
  }

  private ConcordException conflict(Guard inherited) {
    return SinkCalls.refusal(
        "%s admits other users than %s. Choose a new name with --as, or give them the data with --users=target"
            .formatted(name, inherited.from));
  }

  /// Tells the operator the result of [#choose].
  String note(@Nullable Guard guard, AuthCopy saved) {
    if (guard == null) {
      return "The keyspace %s has the users of the backup, and its authentication is %s"
          .formatted(name, saved.enabled() ? "on" : "off");
    }
    var kept =
        guard.users.enabled()
            ? "Kept the present users, roles and passwords of %s: %s has authentication"
                .formatted(guard.from, name)
            : "Kept the present protection of %s: only the cluster's root may use %s"
                .formatted(guard.from, name);
    return kept + ". --users=saved restores the users of the backup";
  }
}
