package io.concordkv.client.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Credentials;
import io.concordkv.client.LocalCopy;
import io.concordkv.client.Watcher;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.HeldLock;
import io.concordkv.client.coordination.Leadership;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.Guarded;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.tls.TlsSettings;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The driver of the Java client for `clients/contract`, whose README has the commands.
public final class ContractDriver {
  private final Map<String, Object> handles = new HashMap<>();
  private final Map<String, AtomicInteger> changes = new HashMap<>();

  /// The idempotency key of the last unknown outcome.
  private String lastKey = "-";

  /// The earlier result of the last rejection.
  private String lastResult = "";

  private String lastCounter = "- -";

  /// A lock or a leadership.
  private record Hold(
      BooleanSupplier held,
      CompletableFuture<Throwable> lost,
      long token,
      Compare guard,
      Consumer<ByteString> proclaim,
      Runnable release)
      implements Guarded, AutoCloseable {
    static Hold of(HeldLock lock) {
      return new Hold(
          lock::held, lock.lost(), lock.fencingToken(), lock.guard(), value -> {}, lock::close);
    }

    static Hold of(Leadership leader) {
      return new Hold(
          leader::held,
          leader.lost(),
          leader.fencingToken(),
          leader.guard(),
          leader::proclaim,
          leader::close);
    }

    @Override
    public void close() {
      release.run();
    }
  }

  private record Snapshot(ConcordClient client, KeyScan scan) {}

  private ContractDriver() {}

  public static void main(String[] arguments) throws IOException {
    var driver = new ContractDriver();
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    System.setOut(new PrintStream(System.out, true, UTF_8));
    for (var line = input.readLine(); line != null; line = input.readLine()) {
      try {
        System.out.println("ok " + driver.run(line.split(" ", -1)));
      } catch (Exception failure) {
        if (failure instanceof ClientException.OutcomeUnknown unknown) {
          driver.lastKey = unknown.idempotencyKey().orElse("-");
        } else if (failure instanceof ClientException.Rejected rejected) {
          driver.lastResult = rejected.earlierResult().toStringUtf8();
          driver.lastCounter =
              rejected.key().map(key -> key.toStringUtf8()).orElse("-")
                  + rejected.ttl().map(ttl -> " " + ttl.toSeconds()).orElse(" -");
        }
        System.out.println("error " + describe(failure).replace('\n', ' '));
      }
    }
  }

  static String describe(Throwable failure) {
    if (failure instanceof ExecutionException && failure.getCause() != null) {
      return describe(failure.getCause());
    }
    var code = "";
    var kind = "other";
    if (failure instanceof ClientException.Rejected rejected) {
      kind = "refused";
      code = rejected.errorName();
    } else if (failure instanceof ClientException.OutcomeUnknown unknown) {
      kind = "unknown";
      code = unknown.errorName();
    } else if (failure instanceof ClientException.Unreachable) {
      kind = "unreachable";
    } else if (failure instanceof ClientException.Compacted compacted) {
      kind = "compacted";
      code = compacted.errorName();
    } else if (failure instanceof ClientException.Overdue || failure instanceof TimeoutException) {
      kind = "timeout";
    } else if (failure instanceof IllegalArgumentException) {
      kind = "invalid";
    } else if (failure instanceof LockLostException
        || String.valueOf(failure.getMessage()).endsWith("was deleted while it waited")) {
      kind = "lost";
    }
    return kind + " " + (code.isEmpty() ? "-" : code) + " " + failure;
  }

  private Object run(String[] words) throws Exception {
    if (words[0].equals("open")) {
      return keep(words[1], open(words));
    } else if (words[0].equals("calls")) {
      return "java " + String.join(" ", PublicCalls.names());
    } else if (words[0].equals("last_key")) {
      return lastKey;
    } else if (words[0].equals("last_counter")) {
      return lastCounter;
    } else if (words[0].equals("last_result")) {
      return lastResult;
    } else if (words[0].equals("keyed")) {
      var client = (ConcordClient) Objects.requireNonNull(handles.get(words[3]));
      return new DataCommands(client, handles::get, words[1].equals("-") ? "" : words[1])
          .run(words[2], List.of(words).subList(4, words.length));
    }
    var handle = Objects.requireNonNull(handles.get(words[1]));
    return switch (words[0]) {
      case "close" -> {
        handles.remove(words[1]);
        ((AutoCloseable) handle).close();
        yield "";
      }
      case "next" -> events((Watcher) handle, millis(words[2]));
      case "scan" -> {
        var pairs = new StringJoiner(" ");
        ((Snapshot) handle).scan().forEach(pair -> pairs.add(text(pair)));
        yield pairs;
      }
      case "resume" -> {
        var snapshot = (Snapshot) handle;
        yield keep(words[2], snapshot.client().watch().after(snapshot.scan()));
      }
      case "cursor" ->
          handle instanceof Snapshot snapshot
              ? snapshot.scan().cursorText()
              : ((Watcher) handle).cursorText();
      case "proclaim" -> {
        ((Hold) handle).proclaim().accept(ByteString.copyFromUtf8(words[2]));
        yield "";
      }
      case "granted" -> keep(words[1], await((FutureTask<?>) handle, millis(words[2])));
      case "held" -> ((Hold) handle).held().getAsBoolean();
      case "lost" ->
          ((Hold) handle)
              .lost()
              .thenApply(why -> true)
              .completeOnTimeout(false, Long.parseLong(words[2]), TimeUnit.MILLISECONDS)
              .get();
      case "token" -> ((Hold) handle).token();
      case "pairs" ->
          ((LocalCopy) handle)
              .pairs().stream().map(ContractDriver::text).collect(Collectors.joining(" "));
      case "stale" -> ((LocalCopy) handle).stale();
      case "changes" -> Objects.requireNonNull(changes.get(words[1]));
      default -> run((ConcordClient) handle, words);
    };
  }

  private Object run(ConcordClient client, String[] words) throws Exception {
    var locks = new Locks(client);
    return switch (words[0]) {
      case "lease" -> keep(words[2], client.lease().open(seconds(words[3])));
      case "watch_key" ->
          keep(
              words[2],
              words.length > 4
                  ? client.watch().key(words[3], Long.parseLong(words[4]))
                  : client.watch().key(words[3]));
      case "watch_after" ->
          keep(words[2], client.watch().resume(PrefixRange.of(words[3]), words[4]));
      case "watch" ->
          keep(
              words[2],
              words.length > 4
                  ? client.watch().prefix(words[3], Long.parseLong(words[4]))
                  : client.watch().prefix(words[3]));
      case "snapshot" -> {
        var range = PrefixRange.of(ByteString.copyFromUtf8(words[3]));
        var scan =
            words.length > 4
                ? client.kv().scanSnapshot(range, words[4])
                : client.kv().scanSnapshot(range);
        yield keep(words[2], new Snapshot(client, scan));
      }
      case "lock" ->
          keep(
              words[2],
              won(locks.tryAcquire(words[3], seconds(words[4]), millis(words[5])).map(Hold::of)));
      case "campaign" ->
          keep(
              words[2],
              won(
                  new Elections(client)
                      .tryCampaign(
                          words[3],
                          ByteString.copyFromUtf8(words[4]),
                          seconds(words[5]),
                          millis(words[6]))
                      .map(Hold::of)));
      case "queue" ->
          keep(words[2], start(() -> Hold.of(locks.acquire(words[3], seconds(words[4])))));
      case "guarded" -> {
        var guard = ((Hold) Objects.requireNonNull(handles.get(words[2]))).guard();
        yield client.kv().txn(new KvBatch().ifTrue(guard).put(words[3], words[4])).getSucceeded();
      }
      case "leader" ->
          new Elections(client)
              .leader(words[2])
              .map(leader -> leader.getKv().getValue().toStringUtf8())
              .orElse("");
      case "observe" -> {
        try (var leaders = new Elections(client).observe(words[2])) {
          var leader = leaders.next();
          while (!leader.getKv().getValue().toStringUtf8().equals(words[3])) {
            leader = leaders.next();
          }
        }
        yield "";
      }
      case "contend" ->
          contend(
              locks,
              words[2],
              Integer.parseInt(words[3]),
              Integer.parseInt(words[4]),
              millis(words[5]));
      case "interrupt" -> interrupt(locks, words[2], seconds(words[3]), Integer.parseInt(words[4]));
      case "copy" -> {
        long limit = words.length > 4 ? Long.parseLong(words[4]) : LocalCopy.MAX_BYTES;
        var copy = client.watch().copy(PrefixRange.of(words[3]), limit);
        var count = new AtomicInteger();
        copy.onChange(count::incrementAndGet);
        changes.put(words[2], count);
        yield keep(words[2], copy);
      }
      default ->
          new DataCommands(client, handles::get, null)
              .run(words[0], List.of(words).subList(2, words.length));
    };
  }

  private static ConcordClient open(String[] words) {
    var given = new HashMap<String, String>();
    for (var option : List.of(words).subList(3, words.length)) {
      given.put(option.split("=", 2)[0], option.split("=", 2)[1]);
    }
    var options =
        ClientOptions.of(words[2].split(","))
            .withCallTimeout(millis(given.getOrDefault("timeout", "30000")))
            .withProxy(given.getOrDefault("proxy", ""))
            .withMemberRefresh(millis(given.getOrDefault("follow", "0")));
    if (given.containsKey("keyspace")) {
      options = options.withKeyspace(given.get("keyspace"));
    }
    if (given.containsKey("ca")) {
      var tls = TlsSettings.DEFAULT.withAuthorities(given.get("ca"));
      var certificate = given.get("cert");
      options =
          options.withTls(
              certificate == null
                  ? tls
                  : tls.withCertificate(certificate, given.getOrDefault("key", "")));
    }
    var user = given.get("user");
    if (user != null) {
      var hangs = new AtomicBoolean(given.containsKey("hang"));
      var password = given.getOrDefault("password", "");
      options =
          options.withCredentials(
              new Credentials.Supplied(
                  user,
                  () ->
                      hangs.getAndSet(false) ? new CompletableFuture<String>().join() : password));
    }
    return ConcordClient.open(options);
  }

  private static int contend(Locks locks, String name, int workers, int rounds, Duration limit)
      throws InterruptedException, ExecutionException {
    var inside = new AtomicBoolean();
    var successes = new AtomicInteger();
    var tasks = new ArrayList<FutureTask<?>>();
    for (int worker = 0; worker < workers; worker++) {
      tasks.add(
          start(() -> {
            for (int round = 0; round < rounds; round++) {
              locks
                  .tryAcquire(name, Duration.ofMinutes(1), limit)
                  .ifPresent(lock -> {
                    if (inside.getAndSet(true)) {
                      throw new IllegalStateException("two holders");
                    }
                    LockSupport.parkNanos(1_000_000);
                    successes.incrementAndGet();
                    inside.set(false);
                    lock.close();
                  });
            }
            return "";
          }));
    }
    for (var task : tasks) {
      task.get();
    }
    return successes.get();
  }

  private static String interrupt(Locks locks, String name, Duration ttl, int rounds)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    for (int i = 0; i < 10; i++) {
      locks.acquire(name, ttl).close();
    }
    long usualNanos = (System.nanoTime() - startNanos) / 10;
    for (int round = 0; round < rounds; round++) {
      var thread =
          new Thread(() -> {
            try {
              locks.acquire(name, ttl).close();
            } catch (InterruptedException | CancellationException interrupted) {
              Thread.currentThread().interrupt();
            }
          });
      thread.start();
      LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(2 * usualNanos));
      thread.interrupt();
      thread.join();
    }
    return "";
  }

  static FutureTask<Object> start(Callable<Object> work) {
    var task = new FutureTask<>(work);
    var thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
    return task;
  }

  private static Object await(FutureTask<?> task, Duration limit)
      throws InterruptedException, ExecutionException, TimeoutException {
    return task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static Hold won(Optional<Hold> hold) throws TimeoutException {
    return hold.orElseThrow(() -> new TimeoutException("not free"));
  }

  private static String events(Watcher watcher, Duration limit) throws InterruptedException {
    var message = watcher.poll(limit);
    return message == null
        ? ""
        : message.getEventsList().stream()
            .map(event ->
                event.getType() == Event.EventType.PUT
                    ? "put:" + text(event.getKv())
                    : "delete:" + event.getKv().getKey().toStringUtf8())
            .collect(Collectors.joining(" "));
  }

  private String keep(String name, Object handle) {
    handles.put(name, handle);
    return "";
  }

  static String text(KeyValue pair) {
    return pair.getKey().toStringUtf8() + "=" + pair.getValue().toStringUtf8();
  }

  private static Duration millis(String number) {
    return Duration.ofMillis(Long.parseLong(number));
  }

  static Duration seconds(String number) {
    return Duration.ofSeconds(Long.parseLong(number));
  }
}
