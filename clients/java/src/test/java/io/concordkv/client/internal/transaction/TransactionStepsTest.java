package io.concordkv.client.internal.transaction;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.ContractTables;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.Write;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Replays `steps.tsv`. This class is the scripted backend.
final class TransactionStepsTest implements TransactionRoute {
  private final List<KeyValue> stored = new ArrayList<>();
  private final List<String> reads = new ArrayList<>();
  private final List<String> commits = new ArrayList<>();
  private String fault = "-";
  private boolean checksReads;
  private int runs;

  static Stream<String> rows() {
    return ContractTables.rows("steps.tsv")
        .flatMap(row ->
            row.startsWith("both\t")
                ? Stream.of("etcd", "store").map(backend -> row.replaceFirst("both", backend))
                : Stream.of(row));
  }

  @ParameterizedTest
  @MethodSource("rows")
  void a_row_of_the_contract_holds(String row) {
    var columns = row.split("\t", -1);
    assertThat(columns).hasSize(8);
    assertThat(columns[0]).isIn("etcd", "store");
    words(columns[1]).forEach(this::store);
    fault = columns[2];
    checksReads = !columns[4].equals("*");

    var end = transact(columns[0].equals("store") ? "other" : "", words(columns[3]));

    assertThat(fault).as("the fault has happened").isEqualTo("-");
    assertThat(List.of(checksReads ? list(reads, " ") : "*", "" + runs, list(commits, " ; "), end))
        .containsExactly(columns[4], columns[5], columns[6], columns[7]);
  }

  private static List<String> words(String column) {
    return column.equals("-") ? List.of() : List.of(column.split(" ", -1));
  }

  private static String list(List<String> words, String separator) {
    return words.isEmpty() ? "-" : String.join(separator, words);
  }

  private void store(String pair) {
    var parts = (pair + "@0").split("[=@]", -1);
    stored.add(
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(parts[0]))
            .setValue(ByteString.copyFromUtf8(parts[1]))
            .setLease(Long.parseLong(parts[2]))
            .setCreateRevision(1)
            .setModRevision(1)
            .build());
  }

  private String transact(String keyspace, List<String> steps) {
    try {
      return MemoryStore.newClient()
          .run(
              this,
              TransactionPriority.NORMAL,
              tx -> {
                runs++;
                var seen = new ArrayList<>(List.of("ok"));
                steps.forEach(step -> execute(tx.in(keyspace), step, seen));
                return String.join(" ", seen);
              });
    } catch (StatusRuntimeException failure) {
      return ErrorNames.of(failure);
    } catch (LockLostException lost) {
      return "lost";
    } catch (CancellationException own) {
      return "own";
    } catch (IllegalArgumentException invalid) {
      return "invalid";
    }
  }

  private static void execute(Transaction tx, String step, List<String> seen) {
    var parts = step.split("[:=]", 3);
    switch (parts[0]) {
      case "try" -> {
        try {
          execute(tx, step.substring("try:".length()), new ArrayList<>());
        } catch (RuntimeException ignored) {
          // The client must remember the failure.
        }
      }
      case "get" -> tx.get(parts[1]).ifPresent(value -> seen.add(parts[1] + "=" + value));
      case "scan" -> tx.scanTexts(parts[1]).forEach((key, value) -> seen.add(key + "=" + value));
      case "fetch" -> {
        var keys = parts[1].isEmpty() ? List.<String>of() : List.of(parts[1].split(",", -1));
        var found = tx.getTexts(keys);
        keys.stream()
            .filter(found::containsKey)
            .forEach(key -> seen.add(key + "=" + found.get(key)));
      }
      case "put" -> tx.put(parts[1], parts[2]);
      case "delete" -> tx.delete(parts[1]);
      case "sum" -> {
        var add = ContractTables.Sum.parse(parts[2]);
        tx.add(parts[1], add.delta(), add.options());
      }
      case "guard" ->
          tx.guard(() ->
              Compare.newBuilder()
                  .setKey(ByteString.copyFromUtf8(parts[1]))
                  .setTarget(Compare.CompareTarget.CREATE)
                  .setCreateRevision(1)
                  .build());
      case "fail" -> throw new CancellationException();
      default -> throw new AssertionError("unknown step " + step);
    }
  }

  private boolean happens(String name) {
    boolean due = fault.equals(name);
    fault = due ? "-" : fault;
    return due;
  }

  private static RuntimeException error(String name) {
    return Status.FAILED_PRECONDITION.asRuntimeException(ErrorNames.trailers(name));
  }

  /// Notes a read, and returns whether it meets a conflict.
  private boolean noteRead(Stream<ByteString> ranges) {
    var keys = ranges.map(ByteString::toStringUtf8).sorted().toList();
    if (keys.isEmpty()) {
      // It only checks the earlier reads.
      return false;
    }
    reads.add(String.join(",", keys));
    if (keys.stream().anyMatch(key -> happens("deny:" + key))) {
      throw error("PERMISSION_DENIED");
    }
    return keys.stream().anyMatch(key -> happens("outdate:" + key));
  }

  /// Notes a commit, and returns whether it succeeds.
  private boolean noteCommit(Stream<ByteString> checked, Stream<Write> writes) {
    if (checksReads) {
      assertThat(checked.map(ByteString::toStringUtf8))
          .containsAll(reads.stream().flatMap(each -> Stream.of(each.split(",", -1))).toList());
    }
    commits.add(
        writes
            .map(TransactionStepsTest::text)
            .sorted(Comparator.comparing(text -> text.substring(text.indexOf(':'))))
            .collect(joining(" ")));
    if (happens("reject")) {
      throw error("OUT_OF_BOUNDS");
    }
    return !happens("conflict");
  }

  private static String text(Write write) {
    if (write.hasPut()) {
      var put = write.getPut();
      var lease = put.getIgnoreLease() ? "@keep" : put.getLease() == 0 ? "" : "@" + put.getLease();
      return "put:" + put.getKey().toStringUtf8() + "=" + put.getValue().toStringUtf8() + lease;
    } else if (write.hasDeleteRange()) {
      return "delete:" + write.getDeleteRange().getKey().toStringUtf8();
    }
    var add = write.hasAdd() ? write.getAdd() : write.getExpiringAdd();
    assertThat(write.hasAdd()).isEqualTo(add.getTtl() == 0 && add.getLease() == 0);
    return "sum:" + add.getKey().toStringUtf8() + "=" + ContractTables.text(add);
  }

  private List<KeyValue> pairs(ByteString key, ByteString end) {
    return stored.stream()
        .filter(pair -> end.isEmpty() ? pair.getKey().equals(key) : pair.getKey().startsWith(key))
        .toList();
  }

  @Override
  public Optional<TxnResponse> send(TxnRequest request) {
    var operations = request.getSuccessList();
    boolean succeeds = true;
    if (request.getCompareCount() > 0
        || !operations.stream().allMatch(RequestOp::hasRequestRange)) {
      succeeds =
          noteCommit(
              request.getCompareList().stream().map(Compare::getKey),
              operations.stream().map(MemoryStore::write));
    } else if (noteRead(operations.stream().map(each -> each.getRequestRange().getKey()))) {
      throw error("COMPACTED");
    }
    var response = TxnResponse.newBuilder().setSucceeded(succeeds);
    response.getHeaderBuilder().setRevision(1);
    for (var operation : succeeds ? operations : request.getFailureList()) {
      var range = operation.getRequestRange();
      response
          .addResponsesBuilder()
          .getResponseRangeBuilder()
          .addAllKvs(pairs(range.getKey(), range.getRangeEnd()));
    }
    return Optional.of(response.build());
  }

  @Override
  public long grant(String keyspace, long ttlSeconds) {
    return 1000 + ttlSeconds;
  }

  /// The keyspace is sharded, so that each read checks the earlier ones.
  @Override
  public ReadResponse read(ReadRequest request) {
    var response = ReadResponse.newBuilder();
    response.setUnchanged(!noteRead(request.getRangesList().stream().map(KeyRange::getKey)));
    for (var range : request.getRangesList()) {
      var pairs = pairs(range.getKey(), range.getRangeEnd());
      var result = response.addResultsBuilder().addAllPairs(pairs).setCount(pairs.size());
      result.addShardsBuilder().setShard(1).setRevision(1).setCount(pairs.size());
    }
    return response.build();
  }

  @Override
  public CommitResponse commit(CommitRequest request) {
    var checked = request.getValidateList().stream().map(each -> each.getRange().getKey());
    return CommitResponse.newBuilder()
        .setCommitted(noteCommit(checked, request.getWritesList().stream()))
        .build();
  }

  @Override
  public boolean isConflict(RuntimeException failure) {
    return false;
  }
}
