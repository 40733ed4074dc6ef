package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/// Writes changes and the [MigrationState] to the target.
///
/// Each transaction requires that the state is the one that this run wrote last. So a transaction
/// that was delayed on its way cannot overwrite later changes, and a second run on the same target
/// makes the first one stop.
final class MigrationTarget {
  /// Key of the state. It is deleted at the end of the migration.
  static final ByteString RECORD = ByteString.copyFromUtf8("concordkv/migration");

  private final PatientClient cluster;
  private final long run = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
  private long writes;

  /// The revision at which the state was written, or 0 if there is no state.
  private long recordRevision;

  /// Attempts to stop another run, which stores its state up to ten times a second.
  private static final int MAX_ATTEMPTS = 20;

  // Limits of a transaction. The cluster may have lower ones.
  private int maxOperations = 127;
  private long maxBytes = 1 << 20;

  MigrationTarget(PatientClient cluster) {
    this.cluster = cluster;
  }

  /// Returns the state of an earlier run, or empty if there is no migration into this cluster.
  Optional<MigrationState> load() throws InterruptedException {
    var record = record();
    recordRevision = record.map(KeyValue::getModRevision).orElse(0L);
    return record.map(pair ->
        MigrationState.decode(pair.getValue())
            .orElseThrow(() ->
                new CommandFailure(
                    ExitCode.INVALID_INPUT,
                    "the key "
                        + ByteText.decode(RECORD.toByteArray())
                        + " of the target does not hold a migration state that this release can read")));
  }

  /// Makes another run on this target stop, and returns the last state that it stored.
  ///
  /// @param first state of a new migration
  MigrationState takeOver(MigrationState first) throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      var state = load().orElse(first);
      try {
        write(List.of(), state);
        return state;
      } catch (TakenOver e) {
        if (attempt == MAX_ATTEMPTS) {
          throw e.failure();
        }
      }
    }
  }

  private Optional<KeyValue> record() throws InterruptedException {
    return cluster.call(client -> client.kv().get(RECORD));
  }

  /// Writes `changes` to different keys, and then `after`. Changes that fit in one transaction
  /// become visible at once. Otherwise a failure may leave some of them, with the former state.
  void write(List<KeyChange> changes, MigrationState after) throws InterruptedException {
    while (true) {
      var parts = split(changes);
      try {
        if (parts.size() > 1) {
          ConcurrentCalls.forEach(parts.subList(0, parts.size() - 1), this::writePart);
        }
        writeLast(parts.getLast(), after);
        return;
      } catch (TooLarge e) {
        lowerLimits(e);
      }
    }
  }

  /// Splits changes into parts that fit in a transaction. The result has at least one part.
  private List<List<KeyChange>> split(List<KeyChange> changes) {
    var parts = new ArrayList<List<KeyChange>>();
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < changes.size(); i++) {
      bytes += changes.get(i).bytes();
      if (i > from && (i - from == maxOperations || bytes > maxBytes)) {
        parts.add(changes.subList(from, i));
        from = i;
        bytes = changes.get(i).bytes();
      }
    }
    parts.add(changes.subList(from, changes.size()));
    return parts;
  }

  /// Writes changes without the state. If they are written twice, the result is the same, because
  /// the state has not changed in between.
  private void writePart(List<KeyChange> changes) throws InterruptedException {
    var request =
        guarded().addAllSuccess(changes.stream().map(KeyChange::operation).toList()).build();
    while (!succeeds(request, changes)) {
      requireOwnRecord(record());
    }
  }

  private void writeLast(List<KeyChange> changes, MigrationState state)
      throws InterruptedException {
    writes++;
    var value = state.written(run, writes).encode();
    var request =
        guarded()
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(RECORD).setValue(value)))
            .addAllSuccess(changes.stream().map(KeyChange::operation).toList())
            .build();
    while (!succeeds(request, changes)) {
      var record = record();
      if (record.isPresent() && record.get().getValue().equals(value)) {
        recordRevision = record.get().getModRevision();
        return;
      }
      requireOwnRecord(record);
    }
  }

  /// Returns false if the transaction was refused, or if its outcome is unknown. The state shows
  /// which of the two.
  private boolean succeeds(TxnRequest request, List<KeyChange> changes)
      throws InterruptedException {
    try {
      var answer = cluster.call(client -> client.kv().txn(request));
      if (answer.getSucceeded() && request.getSuccess(0).getRequestPut().getKey().equals(RECORD)) {
        recordRevision = answer.getHeader().getRevision();
      }
      return answer.getSucceeded();
    } catch (ClientException.OutcomeUnknown e) {
      return false;
    } catch (ClientException.Rejected e) {
      if (isTooLarge(e)) {
        throw new TooLarge(changes, e);
      }
      throw e;
    }
  }

  private TxnRequest.Builder guarded() {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(RECORD)
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(recordRevision));
  }

  private void requireOwnRecord(Optional<KeyValue> record) {
    if (record.map(KeyValue::getModRevision).orElse(0L) != recordRevision) {
      throw new TakenOver(record.isEmpty());
    }
  }

  private static boolean isTooLarge(ClientException.Rejected e) {
    return ServerErrors.isTooLarge(e) || ServerErrors.is(e, ErrorCode.TOO_MANY_OPERATIONS);
  }

  private void lowerLimits(TooLarge refused) {
    var changes = refused.changes;
    if (changes.size() <= 1) {
      var what =
          changes.isEmpty()
              ? "the state of the migration"
              : "the key %s with %d bytes"
                  .formatted(
                      ByteText.decode(changes.getFirst().key().toByteArray()),
                      changes.getFirst().bytes());
      throw new CommandFailure(
          ExitCode.ERROR,
          "the target rejects "
              + what
              + " ("
              + refused.getMessage()
              + "). Start its servers with a higher --max-request-bytes, as etcd's, and repeat this"
              + " command");
    }
    if (ServerErrors.is(refused.getCause(), ErrorCode.TOO_MANY_OPERATIONS)) {
      maxOperations = changes.size() / 2;
    } else {
      maxBytes = changes.stream().mapToLong(KeyChange::bytes).sum() / 2;
    }
  }

  /// Deletes the state: the migration is complete.
  void end() throws InterruptedException {
    var request =
        guarded()
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(RECORD)))
            .build();
    while (true) {
      try {
        if (cluster.call(client -> client.kv().txn(request)).getSucceeded()) {
          return;
        }
      } catch (ClientException.OutcomeUnknown e) {
        // The state shows whether the transaction was executed.
      }
      var record = record();
      if (record.isEmpty()) {
        return;
      }
      requireOwnRecord(record);
    }
  }

  /// Counts the keys that do not belong to the migration.
  long countKeys(KeySpan span) throws InterruptedException {
    long all = count(span.start(), span.end());
    return span.contains(RECORD) && recordRevision != 0 ? all - 1 : all;
  }

  private long count(ByteString start, ByteString end) throws InterruptedException {
    var request =
        RangeRequest.newBuilder().setKey(start).setRangeEnd(end).setCountOnly(true).build();
    return cluster.call(client -> client.kv().range(request)).getCount();
  }

  /// A transaction exceeds a limit of the cluster.
  private static final class TooLarge extends RuntimeException {
    private final transient List<KeyChange> changes;

    TooLarge(List<KeyChange> changes, ClientException.Rejected refusal) {
      super(refusal.getMessage(), refusal, false, false);
      this.changes = changes;
    }
  }

  /// Another run has changed the state.
  static final class TakenOver extends RuntimeException {
    private final boolean finished;

    TakenOver(boolean finished) {
      super("", null, false, false);
      this.finished = finished;
    }

    CommandFailure failure() {
      return new CommandFailure(
          ExitCode.INTERRUPTED,
          "another run %s this migration. Only the run with --finish says whether it is safe to switch"
              .formatted(finished ? "has finished" : "continues"));
    }
  }
}
