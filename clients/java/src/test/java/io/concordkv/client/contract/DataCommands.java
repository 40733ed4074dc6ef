package io.concordkv.client.contract;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.KvClient;
import io.concordkv.client.Lease;
import io.concordkv.client.PutResult;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.kv.Guarded;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.client.transaction.TransactionOptions;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The commands of the contract that read and write keys, and create no handle.
///
/// @param idempotencyKey null: none
record DataCommands(
    ConcordClient client,
    Function<String, @Nullable Object> handles,
    @Nullable String idempotencyKey) {
  private KvClient kv() {
    return idempotencyKey == null ? client.kv() : client.kv().withIdempotencyKey(idempotencyKey);
  }

  Object run(String command, List<String> words) throws InterruptedException, ExecutionException {
    var kv = kv();
    return switch (command) {
      case "create" -> create(words);
      case "put" ->
          none(
              words.size() > 2
                  ? kv.put(words.get(0), words.get(1), ContractDriver.seconds(words.get(2)))
                  : kv.put(words.get(0), words.get(1)));
      case "attach" -> {
        long lease = ((Lease) handle(words.get(0))).id();
        yield none(
            kv.put(put(words.get(1) + "=" + words.get(2)).toBuilder().setLease(lease).build()));
      }
      case "put_many" -> {
        try {
          yield results(kv.putAll(words.stream().map(DataCommands::put).toList()));
        } catch (ClientException.PutsFailed failed) {
          yield "failed " + results(failed.results());
        }
      }
      case "get" -> {
        if (words.size() == 1) {
          yield kv.getText(words.get(0)).orElse("");
        }
        var key = RangeRequest.newBuilder().setKey(bytes(words.get(0)));
        yield joined(read(key, words, 1).map(pair -> pair.getValue().toStringUtf8()));
      }
      case "get_many" -> {
        var found = kv.getTexts(words);
        yield joined(
            words.stream().map(key -> found.containsKey(key) ? key + "=" + found.get(key) : "-"));
      }
      case "add" -> add(words.get(0), words.subList(1, words.size()));
      case "race" ->
          race(
              Integer.parseInt(words.get(0)),
              Integer.parseInt(words.get(1)),
              words.subList(2, words.size()));
      case "delete" -> none(kv.delete(words.get(0)));
      case "delete_range" -> kv.deletePrefix(words.get(0)).getDeleted();
      case "count" -> kv.range(prefix(words.get(0)).setCountOnly(true).build()).getCount();
      case "range" ->
          pairs(read(prefix(words.get(0)).setLimit(Long.parseLong(words.get(1))), words, 2));
      // The client has no scan at a revision.
      case "list" ->
          words.size() > 1
              ? pairs(read(prefix(words.get(0)), words, 1))
              : joined(
                  kv.scanPrefix(words.get(0)).texts().entrySet().stream().map(Object::toString));
      case "revision" -> kv.scanPrefix(words.get(0)).revision();
      case "batch" -> batch(words);
      case "transact", "transact_across" -> transact(command.equals("transact_across"), words);
      default -> throw new IllegalStateException("unknown command " + command);
    };
  }

  private String create(List<String> words) {
    var settings = KeyspaceSettings.newBuilder();
    if (!words.get(3).equals("0")) {
      settings.setReplicas(Integer.parseInt(words.get(3)));
    }
    var by =
        switch (words.get(2)) {
          case "key" -> Partitioning.newBuilder();
          case "tag" -> Partitioning.newBuilder().setInput(Partitioning.Input.TAG);
          default ->
              Partitioning.newBuilder()
                  .setInput(Partitioning.Input.PATH)
                  .setPathParts(Integer.parseInt(words.get(2)));
        };
    int shards = Integer.parseInt(words.get(1));
    return none(
        shards == 0
            ? client.keyspaces().create(words.get(0), settings.build())
            : client.keyspaces().createSharded(words.get(0), settings.build(), shards, by.build()));
  }

  private String batch(List<String> steps) {
    var batch = new KvBatch();
    for (var step : steps) {
      var parts = step.split("[:=]", 3);
      switch (parts[0]) {
        case "if" -> batch.ifValue(parts[1], parts[2]);
        case "get" -> batch.get(parts[1]);
        case "scan" -> batch.add(RequestOp.newBuilder().setRequestRange(prefix(parts[1])).build());
        case "put" -> batch.put(parts[1], parts[2]);
        case "delete" -> batch.delete(parts[1]);
        default -> throw new IllegalStateException("unknown step " + step);
      }
    }
    var response = kv().txn(batch);
    var read =
        response.getResponsesList().stream()
            .flatMap(each -> each.getResponseRange().getKvsList().stream());
    return response.getSucceeded() + " " + pairs(read);
  }

  private String transact(boolean across, List<String> words) {
    boolean limited = !words.isEmpty() && words.get(0).startsWith("within:");
    Function<Transaction, String> block =
        tx -> {
          if (across) {
            // Java has one call for both forms. Naming any other keyspace selects the second one.
            tx.in("unused");
          }
          return steps(tx, words.subList(limited ? 1 : 0, words.size()));
        };
    if (!limited) {
      return idempotencyKey == null
          ? client.transact(block)
          : client.transact(idempotencyKey, block);
    }
    var timeout = Duration.ofMillis(Long.parseLong(words.get(0).split(":", 2)[1]));
    return idempotencyKey == null
        ? client.transact(timeout, block)
        : client.transact(
            TransactionOptions.DEFAULT.withIdempotencyKey(idempotencyKey).withTimeout(timeout),
            block);
  }

  private String steps(Transaction first, List<String> steps) {
    var read = new ArrayList<String>();
    var tx = first;
    for (var step : steps) {
      var parts = step.split("[:=]", 3);
      switch (parts[0]) {
        case "in" -> tx = first.in(parts[1]);
        case "try" -> {
          try {
            steps(tx, List.of(step.substring("try:".length())));
          } catch (RuntimeException ignored) {
            // The client must remember the failure.
          }
        }
        case "guard" -> tx.guard((Guarded) handle(parts[1]));
        case "get" -> tx.get(parts[1]).ifPresent(value -> read.add(parts[1] + "=" + value));
        case "scan" -> tx.scanTexts(parts[1]).forEach((key, value) -> read.add(key + "=" + value));
        case "put" -> tx.put(parts[1], parts[2]);
        case "delete" -> tx.delete(parts[1]);
        case "add" -> {
          long sum = Long.parseLong(tx.get(parts[1]).orElse("0")) + Long.parseLong(parts[2]);
          tx.put(parts[1], Long.toString(sum));
        }
        case "sum" -> add(tx, parts[1], List.of(parts[2].split(",", -1)));
        case "fetch" -> {
          var keys = List.of(parts[1].split(",", -1));
          var found = tx.getTexts(keys);
          keys.stream()
              .filter(found::containsKey)
              .forEach(key -> read.add(key + "=" + found.get(key)));
        }
        case "result" -> tx.get(parts[1]).ifPresent(tx::setResult);
        case "fail" -> throw new IllegalStateException("the block has failed");
        case "unless" -> {
          if (tx.get(parts[1]).isPresent()) {
            throw new IllegalStateException(parts[1] + " exists");
          }
        }
        case "sleep" -> ClientThreads.pause(Long.parseLong(parts[1]));
        default -> throw new IllegalStateException("unknown step " + step);
      }
    }
    return joined(read.stream());
  }

  /// @param words the delta, the bounds and the expiry
  private long add(String key, List<String> words) {
    return kv().add(key, number(words, 0, 0), addOptions(words));
  }

  private void add(Transaction tx, String key, List<String> words) {
    tx.add(key, number(words, 0, 0), addOptions(words));
  }

  private AddOptions addOptions(List<String> words) {
    var bounds =
        AddOptions.DEFAULT
            .withMin(number(words, 1, Long.MIN_VALUE))
            .withMax(number(words, 2, Long.MAX_VALUE));
    if (words.size() < 4) {
      return bounds;
    }
    var expiry = words.get(3).split("/", 2);
    return expiry[0].equals("ttl")
        ? bounds.withTimeToLive(ContractDriver.seconds(expiry[1]))
        : bounds.withLease(((Lease) handle(expiry[1])).id());
  }

  private int race(int callers, int rounds, List<String> steps)
      throws InterruptedException, ExecutionException {
    var runs = new AtomicInteger();
    var tasks = new ArrayList<FutureTask<?>>();
    var reversed = new ArrayList<>(steps);
    Collections.reverse(reversed);
    for (int caller = 0; caller < callers; caller++) {
      var own = caller % 2 == 0 ? steps : reversed;
      tasks.add(
          ContractDriver.start(() -> {
            for (int round = 0; round < rounds; round++) {
              client.transact(tx -> {
                runs.incrementAndGet();
                return steps(tx, own);
              });
            }
            return "";
          }));
    }
    for (var task : tasks) {
      task.get();
    }
    return runs.get();
  }

  private static long number(List<String> words, int index, long absent) {
    return index >= words.size() || words.get(index).equals("-")
        ? absent
        : Long.parseLong(words.get(index));
  }

  /// Reads at the revision in the word with this index, if there is one.
  private Stream<KeyValue> read(RangeRequest.Builder request, List<String> words, int index) {
    request.setRevision(words.size() > index ? Long.parseLong(words.get(index)) : 0);
    return client.kv().range(request.build()).getKvsList().stream();
  }

  private Object handle(String name) {
    return Objects.requireNonNull(handles.apply(name));
  }

  private static RangeRequest.Builder prefix(String text) {
    var range = PrefixRange.of(text);
    return RangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
  }

  private static PutRequest put(String pair) {
    var parts = pair.split("=", 2);
    return PutRequest.newBuilder().setKey(bytes(parts[0])).setValue(bytes(parts[1])).build();
  }

  private static String results(List<PutResult> results) {
    return joined(results.stream().map(DataCommands::result));
  }

  private static String result(PutResult result) {
    return result.succeeded()
        ? Long.toString(result.revision())
        : ContractDriver.describe(result.failure().orElseThrow()).split(" ", 2)[0];
  }

  private static String pairs(Stream<KeyValue> pairs) {
    return joined(pairs.map(ContractDriver::text));
  }

  private static String joined(Stream<String> words) {
    return words.collect(Collectors.joining(" "));
  }

  private static String none(Object response) {
    Objects.requireNonNull(response);
    return "";
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
