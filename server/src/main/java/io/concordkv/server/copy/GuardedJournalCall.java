package io.concordkv.server.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.wiring.Completion;
import io.concordkv.edge.audit.AuditedCall;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.RestorePreview;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/// One call of `Journals` by an admitted caller. It finds the keyspaces in the payload, for the
/// audit log and for [ProtectedTenants]. On the loop.
record GuardedJournalCall(
    ClusterJournals journals,
    ProtectedTenants tenants,
    ClusterCall kind,
    Bytes payload,
    UnaryCall<?> call,
    Completion<Bytes> reply) {
  void start() {

    switch (kind) {
      case DESCRIBE,
          IDENTIFY,
          RETAIN,
          RELEASE,
          POSITIONS,
          RECENT_POSITIONS,
          CUT,
          PAIR_FACTS,
          PAIR_STATUS,
          INCARNATION,
          LEAVE,
          SWITCHOVER ->
          send(reply);
      case CATALOG, BACKUP_CATALOG -> after(tenants::checkCatalog, () -> send(reply));
      case RECORDS, BASE, HASH, CONTENT_HASH -> readShard();
      case PREVIEW -> preview();
      case OPEN -> open();
      case ADOPT -> replace(peek(GuardedJournalCall::announced));
      case PROMOTE -> replace(context().copies().keyspaces().values());
      case STAGE, STAGE_PART, COMMIT, CANCEL -> {
        audit(names(context().copies().keyspaces().values()));
        send(reply);
      }
      default -> tenants.admit(call, () -> send(reply));
    }
  }

  /// The check follows the read, since the tenant may enable authentication at any time.
  private void readShard() {
    var shard =
        context()
            .map()
            .shard(
                peek(in -> {
                  var _ = in.u64();
                  return in.varint();
                }));
    var owner = shard == null ? null : context().map().keyspace(shard.keyspace());
    audit(owner == null ? List.of() : List.of(owner.name()));
    send(
        reply.after(answer ->
            after(checked -> tenants.checkShard(owner, checked), () -> reply.done(answer))));
  }

  /// The response names the present users of the original or of the replaced keyspace.
  private void preview() {
    var question = peek(RestorePreview::read);
    var names = List.of(question.original(), question.keyspace().name());
    audit(List.of(question.keyspace().name()));
    after(
        checked -> tenants.check(each -> names.contains(each.name()), checked), () -> send(reply));
  }

  /// A restored copy gets the present users of its original.
  private void open() {
    var request =
        peek(in -> Optional.ofNullable(DestinationState.readPlan(in)))
            .map(plan -> RestoreRequest.ofPlanId(plan.id()));
    var original = request.map(RestoreRequest::original).orElse("");
    audit(List.of(original));
    after(
        checked -> tenants.check(each -> each.name().equals(original), checked), () -> send(reply));
  }

  private static List<ClusterCatalog.Keyspace> announced(ByteReader in) {
    var _ = in.varint();
    var _ = in.list(ByteReader::varint);
    return ClusterCatalog.read(in).keyspaces();
  }

  private void replace(Collection<ClusterCatalog.Keyspace> targets) {
    var names = names(targets);
    long job = peek(ByteReader::varint);
    audit(names);
    after(
        checked ->
            tenants.check(
                each -> names.contains(each.name()) && !isPromoted(job),
                Completion.of(checked::done, why -> abandon(job, () -> checked.failed(why)))),
        () -> send(reply));
  }

  /// A repeated call must not be refused for the users that its own restore has brought.
  private boolean isPromoted(long job) {
    var destination = context().copies().destination();
    return destination.job() == job && destination.phase() != DestinationState.Phase.COPYING;
  }

  /// Ends a refused restore, so that it does not block the next one.
  private void abandon(long job, Runnable then) {
    if (context().copies().destination().job() == job) {
      journals.send(
          ClusterCall.CANCEL, Bytes.EMPTY, Completion.of(_ -> then.run(), _ -> then.run()));
    } else {
      then.run();
    }
  }

  private void after(Consumer<Completion<Boolean>> check, Runnable next) {
    if (ProtectedTenants.isClusterRoot(call)) {
      next.run();
    } else {
      check.accept(Completion.of(_ -> next.run(), error -> ProtectedTenants.fail(call, error)));
    }
  }

  /// Reads the begin of the payload.
  private <T> T peek(Function<ByteReader, T> read) {
    return CopyErrors.decode(
        payload,
        in -> {
          var value = read.apply(in);
          var _ = in.rest();
          return value;
        });
  }

  private static List<String> names(Collection<ClusterCatalog.Keyspace> keyspaces) {
    return keyspaces.stream().map(ClusterCatalog.Keyspace::name).toList();
  }

  private void audit(List<String> keyspaces) {
    AuditedCall.describe(call.attributes(), "keyspaces", String.join(",", keyspaces));
  }

  private void send(Completion<Bytes> to) {
    journals.send(kind, payload, to);
  }

  private CopyContext context() {
    return journals.context();
  }
}
