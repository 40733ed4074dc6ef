package io.concordkv.sim.backup;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.transaction.AccountBalance;
import io.concordkv.sim.transaction.BankClients;
import io.concordkv.sim.violation.Violation;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Compares restored shards with the logs of their sources.
///
/// @param restored by the id of the source
record RestoreCheck(
    SourceHistory history, RestorePoint point, SortedMap<Long, ReceivingCluster.Shard> restored) {
  static final String EXACT = "backup.exact";
  static final String ATOMIC = "backup.atomic";
  static final String REVISIONS = "backup.revisions";

  /// @param atStart the committed revisions at the start of the backup
  void check(boolean bumped, Map<Long, Long> atStart) {
    restored.forEach((id, shard) -> {
      if (history.splittable.has(id)) {
        history.splittable.check(id, point.cut().of(id), shard, bumped);
        return;
      }
      var steps = history.around(id, point.cut().of(id));
      var step =
          steps.reversed().stream()
              .filter(each -> difference(id, each, shard, bumped).isEmpty())
              .findFirst()
              .orElseThrow(() ->
                  new Violation(
                      EXACT,
                      "shard %d in %s has %s"
                          .formatted(
                              id, point.cut(), difference(id, steps.getLast(), shard, bumped))));
      Violation.unless(
          step.revision() >= atStart.getOrDefault(id, 0L),
          BackupOperator.COMPLETE,
          () -> "shard " + id + " lacks writes from before the backup");
      long newest = history.model(id).revision();
      Violation.unless(
          shard.position() > history.position(id)
              && (!bumped || Math.min(shard.revision(), shard.compactRevision()) > newest),
          REVISIONS,
          () ->
              "shard %d continues at position %d and revision %d, which its source has used"
                  .formatted(id, shard.position(), shard.revision()));
    });
    checkTransfers();
  }

  /// Empty if the shard has the state after `step`, plus whole intents of that state.
  private String difference(
      long id, ReplayStep step, ReceivingCluster.Shard shard, boolean bumped) {
    var expected = new TreeMap<Bytes, KeyValue>();
    history.model(id).all(step.revision()).forEach(pair -> expected.put(pair.key(), pair));
    var found = new TreeMap<Bytes, KeyValue>();
    shard.pairs().forEach(pair -> found.put(pair.key(), pair));
    long revision = step.revision();
    for (var intent : step.intents()) {
      var puts =
          history.prepared(id, intent).stream()
              .filter(Operation.Put.class::isInstance)
              .map(Operation.Put.class::cast)
              .toList();
      if (!puts.isEmpty()
          && puts.stream().allMatch(put -> isWrittenAfter(step, put, found.get(put.key())))) {
        puts.forEach(put -> expected.put(put.key(), found.get(put.key())));
        revision++;
      }
    }
    var left =
        List.of(
            found,
            shard.leases(),
            shard.users(),
            bumped ? "" : List.of(shard.revision(), shard.compactRevision()));
    var right =
        List.of(
            expected,
            step.leases(),
            step.auth().copy(),
            bumped ? "" : List.of(revision, step.compactRevision()));
    return left.equals(right) ? "" : left + ", not " + right;
  }

  private static boolean isWrittenAfter(
      ReplayStep step, Operation.Put put, @Nullable KeyValue pair) {
    return pair != null && pair.modRevision() > step.revision() && pair.value().equals(put.value());
  }

  /// Each value of an account names its transaction. A key has that write, or a later one, in all
  /// restored shards or in none.
  private void checkTransfers() {
    var present = new TreeMap<Long, Boolean>();
    long sum = 0;
    for (var keyspace : point.catalog().keyspaces()) {
      for (var shard :
          keyspace.name().startsWith(BankClients.PREFIX)
              ? keyspace.shards()
              : List.<ClusterCatalog.Shard>of()) {
        var versions = new TreeMap<Bytes, Long>();
        for (var pair : requireNonNull(restored.get(shard.id())).pairs()) {
          if (BankClients.isOfTransaction(pair.key().toUtf8())) {
            sum += AccountBalance.parse(pair.value()).amount();
            // A forced drop may have undone the last write in the source.
            versions.put(
                pair.key(), isInSource(shard.id(), pair) ? pair.version() : pair.version() - 1);
          }
        }
        writes(shard.id())
            .forEach(pair -> {
              long writer = AccountBalance.parse(pair.value()).writer();
              boolean here = pair.version() <= versions.getOrDefault(pair.key(), 0L);
              Violation.unless(
                  present.computeIfAbsent(writer, _ -> here) == here,
                  ATOMIC,
                  () -> "the transaction " + writer + " is partly in " + point.cut());
            });
      }
    }
    Violation.unless(sum == 0, ATOMIC, "the sum of all accounts is " + sum + " in " + point.cut());
  }

  private boolean isInSource(long shard, KeyValue pair) {
    return writes(shard)
        .anyMatch(each -> each.key().equals(pair.key()) && each.value().equals(pair.value()));
  }

  private Stream<KeyValue> writes(long shard) {
    var model = history.model(shard);
    return LongStream.rangeClosed(2, model.revision())
        .boxed()
        .flatMap(revision -> model.events(revision).stream())
        .map(Event::pair)
        .filter(pair -> BankClients.isOfTransaction(pair.key().toUtf8()));
  }
}
