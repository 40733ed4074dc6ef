package io.concordkv.server.copy;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.journal.CopyErrors;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps backups and standbys from passing by the authentication of a tenant. Only the cluster's
/// root may copy or replace such a keyspace, and without authentication in `default` there is none.
public record ProtectedTenants(LocalShards local, ClusterJournals journals) {
  /// Whether an admitted caller has proved a user.
  static boolean isClusterRoot(UnaryCall<?> call) {
    return !call.principal().name().isEmpty();
  }

  /// Runs `next` if the caller may copy all keyspaces, or fails `call`. Any thread may call it.
  public void admit(UnaryCall<?> call, Runnable next) {
    if (isClusterRoot(call)) {
      next.run();
    } else {
      call.attemptOnLoop(
          local.loop(),
          () ->
              check(
                  each -> !each.isHidden(),
                  Completion.of(_ -> call.attempt(next), error -> fail(call, error))));
    }
  }

  static void fail(UnaryCall<?> call, ConcordException error) {
    call.fail(ErrorStatuses.of(error).withDescription(error.getMessage()));
  }

  /// Fails if one of the chosen keyspaces has authentication, or may have it. On the loop.
  void check(Predicate<KeyspaceDescriptor> chosen, Completion<Boolean> reply) {
    FanOut.<KeyspaceDescriptor, Boolean>all(
        tenants().filter(chosen).toList(),
        (tenant, each) -> check(tenant, true, each),
        reply.after(_ -> reply.done(true)));
  }

  /// Fails if the keyspace of a shard that has just been read has authentication, or may have it.
  /// On the loop.
  void checkShard(@Nullable KeyspaceDescriptor owner, Completion<Boolean> reply) {
    if (owner == null) {
      reply.failed(new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
    } else if (owner.isTenant()) {
      check(owner, false, reply);
    } else {
      reply.done(true);
    }
  }

  /// Checks the tenants whose indexes and validators a catalog shows. Catalogs are polled, so only
  /// the replicas on this member are asked.
  void checkCatalog(Completion<Boolean> reply) {
    var declarations = journals.context().map().declarations();
    tenants()
        .filter(each ->
            declarations.of(each.id()).stream()
                .anyMatch(one ->
                    one.kind() == Declaration.Kind.INDEX
                        || one.kind() == Declaration.Kind.VALIDATOR))
        .filter(each -> !each.isHidden() && isEnforcedHere(each).orElse(false))
        .findFirst()
        .ifPresentOrElse(each -> reply.failed(refusal(each, "has")), () -> reply.done(true));
  }

  /// @param lenient whether the replica here decides if there is no leader, which a restore repairs
  private void check(KeyspaceDescriptor tenant, boolean lenient, Completion<Boolean> reply) {
    Consumer<Boolean> decide =
        enforced -> {
          if (enforced) {
            reply.failed(refusal(tenant, "has"));
          } else {
            reply.done(true);
          }
        };
    var here = isEnforcedHere(tenant);
    if (here.orElse(false)) {
      decide.accept(true);
      return;
    }
    journals
        .shards()
        .users(
            shardOf(tenant),
            Completion.of(
                users -> decide.accept(users.enabled()),
                error -> {
                  if (lenient && here.isPresent()) {
                    reply.done(true);
                  } else {
                    reply.failed(lenient ? refusal(tenant, "has no leader, and may have") : error);
                  }
                }));
  }

  private Stream<KeyspaceDescriptor> tenants() {
    return journals.context().map().keyspaces().stream().filter(KeyspaceDescriptor::isTenant);
  }

  private long shardOf(KeyspaceDescriptor tenant) {
    var shards = journals.context().map().shardsOf(tenant.id());
    return shards.isEmpty() ? 0 : shards.getFirst().id();
  }

  private Optional<Boolean> isEnforcedHere(KeyspaceDescriptor tenant) {
    return Optional.ofNullable(local.find(shardOf(tenant)))
        .map(replica -> replica.stateMachine().auth().enabled());
  }

  private static ConcordException refusal(KeyspaceDescriptor tenant, String has) {
    return CopyErrors.of(
        ErrorCode.TENANT_NEEDS_CLUSTER_ROOT,
        "%s %s its own authentication. Enable authentication in the default keyspace, and log in as its root"
            .formatted(tenant.name(), has));
  }
}
