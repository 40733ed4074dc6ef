package io.concordkv.node.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.SavedRoles;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.RestorePreview;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Applies the [ProtectionRules] to the hidden keyspaces of a restore. On the loop.
///
/// [#preview] applies them to a restore that has not begun. The steps of a restore are:
///
/// 1. [#check] refuses an impossible restore before its data is sent.
/// 2. [#protect] sets the users before the commit point. Those of `default` can no longer change.
/// 3. [#refresh] sets them again when those of a replaced tenant can no longer change.
///
/// Each step may be repeated.
final class RestoreProtection {
  private static final int MAX_NOTES = 20;

  private final CopyContext context;
  private final ShardCalls shards;
  private final CopiedKeyspaces keyspaces;

  RestoreProtection(CopyContext context, ShardCalls shards, CopiedKeyspaces keyspaces) {
    this.context = context;
    this.shards = shards;
    this.keyspaces = keyspaces;
  }

  private RestoreRequest.Users choice() {
    var request = context.copies().destination().request();
    return request == null ? RestoreRequest.Users.PRESENT : request.users();
  }

  private AuthStore cluster() {
    return context.shards().cluster().auth();
  }

  /// The rules of the keyspaces that are not yet published. A standby has none.
  private List<ProtectionRules> rules(ShardMap map) {
    var destination = context.copies().destination();
    var plan = destination.plan();
    var all = new ArrayList<ProtectionRules>();
    for (var source : context.copies().keyspaces().values()) {
      var target = plan == null ? null : keyspaces.local(map, source);
      if (plan != null && target != null && (target.isHidden() || isDefault(target))) {
        var original = original(map, plan, source);
        boolean other =
            original != null && !original.isHidden() && !original.name().equals(source.name());
        all.add(
            new ProtectionRules(
                source.name(),
                target,
                map.keyspace(source.name()),
                other ? original : null,
                destination.request() == null));
      }
    }
    return all;
  }

  /// A plan that was stored by format 5 or earlier has only the saved id, which changes with each
  /// restore. So its new copy counts as one of `default`, if that has authentication.
  private @Nullable KeyspaceDescriptor original(
      ShardMap map, RestoreDestination.Plan plan, ClusterCatalog.Keyspace source) {
    var request = context.copies().destination().request();
    if (request != null) {
      return request.users() == RestoreRequest.Users.TARGET
          ? null
          : map.keyspace(request.original());
    }
    boolean mayBeCopy =
        switch (plan.scope()) {
          case EMPTY_CLUSTER -> false;
          case NEW_KEYSPACES -> !plan.bump();
          case REPLACE -> true;
        };
    boolean ofDefault = cluster().enabled() && map.keyspace(source.name()) == null;
    return mayBeCopy
        ? map.keyspace(ofDefault ? KeyspaceDescriptor.DEFAULT.id() : source.id())
        : null;
  }

  private static boolean isDefault(KeyspaceDescriptor keyspace) {
    return keyspace.id() == KeyspaceDescriptor.DEFAULT.id();
  }

  /// Fails with `RESTORE_REFUSED` if the present protection is unknown, or cannot be kept.
  void check(Completion<Boolean> reply) {
    FanOut.<ProtectionRules, Optional<ProtectionRules.Guard>>all(
        rules(context.map()), this::choose, refusing(reply).after(_ -> reply.done(true)));
  }

  private static <T> Completion<T> refusing(Completion<T> reply) {
    return Completion.of(
        reply::done,
        error ->
            reply.failed(
                error.code() != ErrorCode.TIMEOUT
                    ? error
                    : DestinationCalls.refusal(
                        "the current users of the keyspace are unknown: it has no leader. Repair that, or accept the users of the backup with --users=saved")));
  }

  /// Replies who would have access to a restored keyspace. Fails as [#check] does, and if a
  /// namesake of the saved keyspace may have another owner.
  void preview(RestorePreview question, Completion<String> reply) {
    var map = context.map();
    var name = question.keyspace().name();
    var saved = CopiedKeyspaces.settings(question.keyspace());
    boolean sameCluster =
        question.ids().isKnown()
            ? question.ids().lineage() == context.ids().lineage()
            : question.clusterId() == context.clusterId();
    if (saved.descriptor().isSharded()
        && question.original().equals(KeyspaceDescriptor.DEFAULT.name())) {
      var present = map.keyspace(name);
      boolean same = present != null && sameCluster && isSame(present, saved);
      CallPayloads.attempt(
          reply,
          () ->
              reply.done(
                  ProtectionRules.returningAccess(
                      name,
                      present,
                      same,
                      new SavedRoles(cluster().copy(), question.saved(), sameCluster))));
      return;
    }
    var namesake = map.keyspace(question.original());
    var choice = question.users();
    var rules =
        new ProtectionRules(
            name,
            name.equals(KeyspaceDescriptor.DEFAULT.name())
                ? KeyspaceDescriptor.DEFAULT
                : PortableKeyspace.named(saved.descriptor(), Integer.MAX_VALUE, name),
            question.replaces() ? map.keyspace(name) : null,
            choice == RestoreRequest.Users.TARGET || name.equals(question.original())
                ? null
                : namesake,
            false);
    var stranger = stranger(rules, question.original(), choice, saved, sameCluster);
    Function<Optional<ProtectionRules.Guard>, String> access =
        guard -> {
          if (!rules.target().isSharded()) {
            if (stranger != null) {
              rules.requireOwner(stranger, guard.orElse(null), question.saved());
            }
            return ProtectionRules.access(
                guard.orElse(null),
                question.saved(),
                rules.target().isTenant() && cluster().enabled());
          } else if (question.original().isEmpty()) {
            return "as default, by the permissions of its roles";
          }
          var users = cluster().copy();
          var roles = new SavedRoles(users, question.saved(), sameCluster);
          if (stranger != null && users.enabled()) {
            rules.requireSavedPermissions(stranger, roles);
          }
          if (choice == RestoreRequest.Users.SAVED) {
            rules.requireSavedRoles(roles);
          }
          return rules.shardedAccess(
              users, choice == RestoreRequest.Users.SAVED ? question.saved().roles() : List.of());
        };
    guard(
        rules,
        choice,
        refusing(reply)
            .after(guard -> CallPayloads.attempt(reply, () -> reply.done(access.apply(guard)))));
  }

  /// The keyspace that counts only because it has the saved name, or null if there is none. The
  /// users of `default` are those of the cluster, so they stay when a restore replaces it.
  private @Nullable KeyspaceDescriptor stranger(
      ProtectionRules rules,
      String original,
      RestoreRequest.Users choice,
      PortableKeyspace saved,
      boolean sameCluster) {
    var namesake =
        rules.models().filter(each -> each.name().equals(original)).findAny().orElse(null);
    if (namesake == null
        || choice == RestoreRequest.Users.TARGET
        || (isDefault(namesake) && isDefault(rules.target()))) {
      return null;
    }
    return sameCluster && isSame(namesake, saved) ? null : namesake;
  }

  private boolean isSame(KeyspaceDescriptor present, PortableKeyspace saved) {
    return context.map().shardsOf(present.id()).stream()
        .anyMatch(shard -> shard.cursorId() == saved.cursorId());
  }

  /// Repeats the check of [#preview], because a caller can omit it, and the name may have changed
  /// hands since. The cluster does not store the ids of the saved cluster.
  private void requireOwner(
      ProtectionRules rules, ProtectionRules.@Nullable Guard guard, AuthCopy users) {
    var request = context.copies().destination().request();
    for (var source : context.copies().keyspaces().values()) {
      if (request != null && source.name().equals(rules.name())) {
        var saved = CopiedKeyspaces.settings(source);
        var stranger = stranger(rules, request.original(), request.users(), saved, true);
        if (stranger != null) {
          rules.requireOwner(stranger, guard, users);
        }
      }
    }
  }

  /// Gives the hidden keyspaces their users, and replies with the notes for the operator.
  void protect(long stamp, Completion<List<String>> reply) {
    FanOut.<ProtectionRules, String>all(
        rules(context.map()),
        (rules, each) -> protect(rules, stamp, true, each),
        reply.after(notes ->
            reply.done(
                notes.values().stream()
                    .filter(note -> !note.isEmpty())
                    .limit(MAX_NOTES)
                    .toList())));
  }

  /// Takes over the last changes of users in replaced tenants.
  ///
  /// @param stopped the replaced shards that are known to refuse changes
  void refresh(long stamp, Set<Long> stopped, Completion<Map<ProtectionRules, String>> reply) {
    var due = new ArrayList<ProtectionRules>();
    for (var rules : rules(context.map())) {
      var old = rules.replaced();
      if (old != null && old.isTenant() && choice() != RestoreRequest.Users.SAVED) {
        if (!stopped.contains(shardOf(old))) {
          reply.failed(
              CopyErrors.of(
                  ErrorCode.TIMEOUT,
                  "the replaced keyspace " + old.name() + " has no leader. Repair or drop it"));
          return;
        }
        due.add(new ProtectionRules(rules.name(), rules.target(), old, null, false));
      }
    }
    FanOut.all(due, (rules, each) -> protect(rules, stamp, false, each), reply);
  }

  /// The shard that has the users of a keyspace, or 0 if the keyspace was dropped.
  private long shardOf(KeyspaceDescriptor keyspace) {
    return isDefault(keyspace)
        ? new TrialCopy(context).shard()
        : context.map().shardsOf(keyspace.id()).stream()
            .mapToLong(ShardDescriptor::id)
            .findFirst()
            .orElse(0);
  }

  /// False during an upgrade, and for a restore of `default` that has begun before its end.
  private boolean canSetUsers(ProtectionRules rules) {
    return context.ids().isKnown() && shardOf(rules.target()) != ShardMap.DEFAULT_SHARD;
  }

  private void choose(ProtectionRules rules, Completion<Optional<ProtectionRules.Guard>> reply) {
    guard(
        rules,
        choice(),
        reply.after(guard -> {
          if (choice() != RestoreRequest.Users.SAVED && guard.isPresent() && !canSetUsers(rules)) {
            reply.failed(
                DestinationCalls.refusal(
                    rules.name()
                        + " can keep its protection only when all members are upgraded. Complete the upgrade, or accept the state of the backup with --users=saved"));
          } else {
            reply.done(guard);
          }
        }));
  }

  private void guard(
      ProtectionRules rules,
      RestoreRequest.Users choice,
      Completion<Optional<ProtectionRules.Guard>> reply) {
    if (choice == RestoreRequest.Users.SAVED) {
      reply.done(Optional.empty());
      return;
    }
    FanOut.<KeyspaceDescriptor, AuthCopy>all(
        rules.models().filter(KeyspaceDescriptor::isTenant).toList(),
        (tenant, each) -> shards.users(shardOf(tenant), each),
        reply.after(tenants ->
            CallPayloads.attempt(
                reply,
                () -> reply.done(Optional.ofNullable(rules.choose(cluster().copy(), tenants))))));
  }

  /// @param mayRefuse false after the commit point
  private void protect(
      ProtectionRules rules, long stamp, boolean mayRefuse, Completion<String> reply) {
    choose(
        rules,
        reply.after(guard -> {
          if (rules.target().isSharded()
              || rules.models().findAny().isEmpty()
              || !canSetUsers(rules)) {
            reply.done("");
          } else {
            shards.users(
                shardOf(rules.target()),
                reply.after(saved ->
                    CallPayloads.attempt(
                        reply,
                        () -> {
                          if (mayRefuse) {
                            requireOwner(rules, guard.orElse(null), saved);
                          }
                          apply(rules, guard.orElse(null), saved, stamp, reply);
                        })));
          }
        }));
  }

  private void apply(
      ProtectionRules rules,
      ProtectionRules.@Nullable Guard guard,
      AuthCopy saved,
      long stamp,
      Completion<String> reply) {
    var note = rules.note(guard, saved);
    if (guard == null) {
      reply.done(saved.used() || choice() == RestoreRequest.Users.SAVED ? note : "");
      return;
    }
    shards.submit(
        shardOf(rules.target()),
        new JournalCommand.SetUsers(stamp, guard.users()),
        reply.after(_ -> reply.done(note)));
  }
}
