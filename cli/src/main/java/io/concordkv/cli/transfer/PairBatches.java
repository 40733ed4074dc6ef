package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.rows.RowFile;
import io.concordkv.client.ClientException;
import io.concordkv.client.internal.shard.ShardTable;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.etcdserverpb.PutRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// Groups the pairs of an import into transactions, each within one shard. No key may occur twice.
///
/// If the cluster refuses a transaction, its pairs are written one by one. That finds the wrong
/// rows, and also works while the shards are unknown or have just been split.
final class PairBatches {
  private static final int MAX_BYTES = 512 << 10;

  /// The limit of a batch for several shards.
  private static final int MAX_SHARDED_PAIRS = 4096;

  private static final String SHARDED = "KEYSPACE_IS_SHARDED";

  private record Row(ImportedPair pair, PutRequest put) {}

  /// The outcome of one transaction: its `effects`, or a `rejection` that may concern only one row.
  private record Result(
      List<Row> rows,
      List<PairWriter.Effect> effects,
      ClientException.@Nullable Rejected rejection) {}

  private final PairWriter writer;
  private final ImportedLeases leases;
  private final Supplier<@Nullable ShardTable> shardLookup;
  private final RowFile report;
  private final List<ImportedPair> batch = new ArrayList<>();
  private long bytes;

  /// Whether the cluster has refused a transaction that spanned shards.
  private boolean sharded;

  /// The shards of a sharded keyspace, or null if they are unknown.
  private @Nullable ShardTable shards;

  PairBatches(
      PairWriter writer,
      ImportedLeases leases,
      Supplier<@Nullable ShardTable> shardLookup,
      RowFile report) {
    this.writer = writer;
    this.leases = leases;
    this.shardLookup = shardLookup;
    this.report = report;
  }

  void add(ImportedPair pair) {
    // A transaction has each key twice.
    long sizeBytes = 2L * pair.key().size() + pair.value().size();
    if (batch.size() >= (sharded ? MAX_SHARDED_PAIRS : PairWriter.MAX_PUTS)
        || bytes + sizeBytes > MAX_BYTES) {
      flush();
    }
    batch.add(pair);
    bytes += sizeBytes;
  }

  void flush() {
    leases.grant(batch);
    var refused = write(groups(batch.stream().map(this::row).toList()));
    if (refused.stream().anyMatch(each -> hasError(each, SHARDED))) {
      sharded = true;
      shards = shardLookup.get();
      refused = write(groups(rowsOf(refused)));
    }
    write(rowsOf(refused).stream().map(List::of).toList()).forEach(this::leaveOut);
    batch.clear();
    bytes = 0;
  }

  private Row row(ImportedPair pair) {
    var put = PutRequest.newBuilder().setKey(pair.key()).setValue(pair.value());
    return new Row(pair, put.setLease(leases.of(pair)).build());
  }

  private static List<Row> rowsOf(List<Result> results) {
    return results.stream().flatMap(each -> each.rows.stream()).toList();
  }

  private List<List<Row>> groups(List<Row> rows) {
    var groups = new LinkedHashMap<Object, List<Row>>();
    rows.forEach(
        row -> groups.computeIfAbsent(group(row.pair.key()), _ -> new ArrayList<>()).add(row));
    return groups.values().stream()
        .flatMap(group -> group.stream().gather(Gatherers.windowFixed(PairWriter.MAX_PUTS)))
        .toList();
  }

  /// Keys with equal results can share a transaction.
  private Object group(ByteString key) {
    if (shards != null) {
      return shards.shard(key).getId();
    }
    return sharded ? key : ByteString.EMPTY;
  }

  /// Returns the refused transactions.
  private List<Result> write(List<List<Row>> groups) {
    var results = TransferCalls.map(groups.stream(), this::commit).toList();
    for (var result : results) {
      for (int i = 0; i < result.effects.size(); i++) {
        if (result.effects.get(i) != PairWriter.Effect.SKIPPED) {
          leases.markUsed(result.rows.get(i).put.getLease());
        }
      }
    }
    return results.stream().filter(each -> each.rejection != null).toList();
  }

  private Result commit(List<Row> rows) {
    try {
      return new Result(rows, writer.write(rows.stream().map(Row::put).toList()), null);
    } catch (ClientException.Rejected e) {
      if (!isOfRow(e) && !(rows.size() > 1 && e.errorName().equals(SHARDED))) {
        throw e;
      }
      return new Result(rows, List.of(), e);
    }
  }

  private void leaveOut(Result single) {
    var pair = single.rows.getFirst().pair;
    var key = " (key %.100s)".formatted(pair.key().toStringUtf8());
    if (hasError(single, "LEASE_NOT_FOUND")) {
      writer.skip();
      report.note(pair.line(), "skipped, since its lease has expired during the import" + key);
    } else if (single.rejection != null) {
      report.refuse(pair.line(), single.rejection.getMessage() + key);
    }
  }

  private static boolean hasError(Result result, String name) {
    return result.rejection != null && result.rejection.errorName().equals(name);
  }

  /// Whether the size, the content or the lease of a pair is the cause, so that other rows can
  /// pass.
  private static boolean isOfRow(ClientException.Rejected refused) {
    return refused.isInvalidArgument()
        ? !refused.errorName().equals("USER_EMPTY") && !refused.errorName().equals("LOGIN_FAILED")
        : ServerErrors.isTooLarge(refused) || refused.errorName().equals("LEASE_NOT_FOUND");
  }
}
