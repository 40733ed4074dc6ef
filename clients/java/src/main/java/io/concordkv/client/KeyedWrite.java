package io.concordkv.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.concordkv.client.ClientException.OutcomeUnknown;
import io.concordkv.client.ClientException.Rejected;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Sends a write with an idempotency key until its outcome is known, or its deadline has passed.
/// `docs/formats/idempotency-keys.md` has the protocol, and `clients/contract/resends.tsv` the
/// cases.
///
/// 1. The first request is an ordinary call. Its [CallAttempt] tries other members as long as none
///    can have executed it.
/// 2. After an unknown outcome, resent requests follow with a backoff. Their method exists only in
///    members that recognize a second copy.
/// 3. If the member of a request goes silent, a resent request follows while the earlier one stays
///    open. So a slow etcd can still respond.
///
/// The first response completes the write. A failure ends it only when no request is open. If any
/// request may have been executed, the outcome is unknown, whatever happens to the others. The key
/// of an error proves such a request.
final class KeyedWrite<A> {
  private static final Metadata.Key<String> GENERATED =
      Metadata.Key.of("idempotency-key", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<byte[]> GIVEN =
      Metadata.Key.of("idempotency-key-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<String> RESENT_AFTER =
      Metadata.Key.of("concord-resent-after", Metadata.ASCII_STRING_MARSHALLER);

  /// Errors after which no further request brings the response.
  private static final Set<String> UNRESOLVABLE =
      Set.of("ANSWER_LEFT_OUT", "RESPONSE_LOST", "OUTCOME_FORGOTTEN");

  /// Errors which prove that no request with a given key was executed.
  private static final Set<String> TAKEN = Set.of("IDEMPOTENCY_KEY_REUSED", "ALREADY_COMMITTED");

  /// Further errors which prove that no request with the key of an error was executed. A shard
  /// stores the failure of an add.
  private static final Set<String> DEFINITE =
      Set.of("INVALID_IDEMPOTENCY_KEY", "NOT_AN_INTEGER", "INTEGER_OVERFLOW", "OUT_OF_BOUNDS");

  /// Routes one request of a write.
  interface Sender<A> {
    /// @param calls adds the headers of the key
    /// @param ageMillis the time since the first request, or 0 if this is the first one
    CompletableFuture<A> send(CallRouter calls, long ageMillis);
  }

  /// The idempotency key of a write.
  ///
  /// @param given whether the application has passed it
  record Key(String text, boolean given) {
    /// Whether the application has passed the key of an error, which proves an earlier request.
    boolean asksAgain() {
      return given && text.startsWith(WriteKeys.PREFIX);
    }

    /// Returns the failure of a call with this key. If the call asks again, that is an unknown
    /// outcome, unless `failure` holds for all requests with the key.
    ClientException keepUnknown(ClientException failure, Endpoint endpoint) {
      if (!asksAgain()
          || (failure instanceof OutcomeUnknown unknown && unknown.idempotencyKey().isPresent())
          || saysTaken(failure)
          || (failure instanceof Rejected && DEFINITE.contains(failure.errorName()))) {
        return failure;
      }
      var reason = String.valueOf(failure.getMessage());
      var summary = "an earlier request may have been applied, and asking again failed: " + reason;
      var cause = Objects.requireNonNullElse(failure.getCause(), failure);
      return new OutcomeUnknown(summary, reason, null, endpoint, cause).of(text, failure);
    }
  }

  /// One request of a write, as its [CallAttempt] sees it.
  record Request(KeyedWrite<?> write, boolean resent) {
    /// Adds the key to `others`. Call it just before the request is sent, so that its age includes
    /// the search for a member.
    Metadata headers(MethodDescriptor<?, ?> method, Metadata others) {
      var headers = new Metadata();
      headers.merge(others);
      if (write.key.given()) {
        headers.merge(header(write.key.text()));
      } else if (StoreGrpc.SERVICE_NAME.equals(method.getServiceName())) {
        // A commit has its generated key in its message.
        return others;
      } else {
        headers.put(GENERATED, write.key.text());
      }
      // The key of an error is older than this call, and a member takes the age from that key.
      if (resent && !write.key.asksAgain()) {
        headers.put(RESENT_AFTER, Long.toString(write.ageMillis()));
      }
      return headers;
    }

    /// Sends the write to another member, because that of this request is silent.
    void hedge() {
      write.hedge();
    }
  }

  private final CallRouter calls;
  private final Key key;
  private final Deadline deadline;
  private final Predicate<Rejected> retriable;
  private final Sender<A> sender;
  private final long startNanos = System.nanoTime();
  private final CompletableFuture<A> done = new CompletableFuture<>();
  private final AtomicReference<Runnable> onResolved = new AtomicReference<>(() -> {});

  /// The number of requests that are sent or scheduled, and have not failed. This object guards it
  /// and all further fields.
  private int open = 1;

  /// The number of the newest request. Only its failure is followed by another one.
  private int resends;

  /// Whether no further request may be scheduled.
  private boolean stopped;

  /// The failure of the first request.
  private @Nullable ClientException first;

  /// The failure of a request that may have been executed.
  private @Nullable OutcomeUnknown unknown;

  /// The most useful failure of a resent request: the latest one, unless it says less.
  private @Nullable ClientException latest;

  /// @param limit the time after which nothing is resent
  /// @param retriable whether a resent request may succeed after this rejection
  KeyedWrite(
      CallRouter calls, Key key, Duration limit, Predicate<Rejected> retriable, Sender<A> sender) {
    this.calls = calls;
    this.key = key;
    this.deadline = calls.deadline(limit);
    this.retriable = retriable;
    this.sender = sender;
  }

  /// Returns the header with a key of the application.
  static Metadata header(String given) {
    var header = new Metadata();
    header.put(GIVEN, given.getBytes(UTF_8));
    return header;
  }

  /// Whether only members with idempotency keys have `method`.
  static boolean needsKeys(MethodDescriptor<?, ?> method) {
    return KeyedKVGrpc.SERVICE_NAME.equals(method.getServiceName())
        || StoreGrpc.getKeyedCommitMethod().getFullMethodName().equals(method.getFullMethodName());
  }

  /// Whether `failure` says that another write, or another run of a transaction, has the key.
  static boolean saysTaken(Throwable failure) {
    return failure instanceof Rejected rejected && TAKEN.contains(rejected.errorName());
  }

  /// Waits for a write. An interrupt also ends its resends.
  static <A> A await(CompletableFuture<A> write) {
    try {
      return CallRouter.await(write);
    } finally {
      write.cancel(false);
    }
  }

  /// Sends the first request. Cancelling the result ends the resends.
  ///
  /// @param resolved runs once before the write ends with a response or a definite rejection
  CompletableFuture<A> start(Runnable resolved) {
    onResolved.set(resolved);
    send(0);
    return done;
  }

  private long ageMillis() {
    return Math.max(1, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }

  private void hedge() {
    int number;
    synchronized (this) {
      if (stopped) {
        return;
      }
      number = reserve();
    }
    send(number);
  }

  /// Counts the next request as open, and returns its number.
  private int reserve() {
    open++;
    return ++resends;
  }

  /// @param number 0 for the first request
  private void send(int number) {
    if (done.isDone()) {
      return;
    }
    boolean resent = number > 0;
    var view = (resent ? calls.withDeadline(deadline) : calls).sending(new Request(this, resent));
    CompletableFuture<A> response;
    try {
      response = sender.send(view, resent ? ageMillis() : 0);
    } catch (RuntimeException notSent) {
      response = CompletableFuture.failedFuture(notSent);
    }
    var _ =
        response.whenComplete((answer, why) -> {
          var cause = CallRouter.cause(why);
          if (cause == null) {
            resolve();
            done.complete(answer);
          } else if (key.given() && saysTaken(cause)) {
            done.completeExceptionally(cause);
          } else {
            failed(cause, number);
          }
        });
  }

  private void failed(Throwable cause, int number) {
    Throwable outcome;
    synchronized (this) {
      if (cause instanceof ClientException failure) {
        note(failure, number > 0);
      } else {
        // A supplier of passwords can throw anything.
        stopped = true;
      }
      open--;
      long leftMillis = deadline.timeRemaining(TimeUnit.MILLISECONDS);
      stopped |= leftMillis <= 0 || calls.closed() || (unknown == null && open == 0);
      if (!stopped && number == resends) {
        long pause = number == 0 ? 0 : RetryBackoff.millis(number - 1, leftMillis);
        int next = reserve();
        calls.later(Math.min(pause, leftMillis), () -> send(next));
      }
      if (open > 0) {
        return;
      }
      outcome =
          unknown == null
              ? Objects.requireNonNullElse(first, cause)
              : unknown.of(key.text(), latest);
    }
    if (!(outcome instanceof OutcomeUnknown)) {
      resolve();
    }
    done.completeExceptionally(
        outcome instanceof ClientException failure
            ? key.keepUnknown(failure, calls.preferred())
            : outcome);
  }

  /// Two open requests can both succeed, and a slot must not be freed twice.
  private void resolve() {
    onResolved.getAndSet(() -> {}).run();
  }

  private void note(ClientException failure, boolean resent) {
    if (!resent) {
      first = failure;
    } else if (latest == null || saysAsMuch(failure, latest)) {
      latest = failure;
    }
    if (failure instanceof OutcomeUnknown lost) {
      boolean unresolvable = UNRESOLVABLE.contains(lost.errorName());
      unknown = unknown == null || unresolvable ? lost : unknown;
      stopped |= unresolvable;
    } else if (resent && failure instanceof Rejected rejected) {
      boolean late = rejected.code() == Status.Code.DEADLINE_EXCEEDED;
      stopped |= rejected.isUnsupported() || !(late || retriable.test(rejected));
    }
  }

  private static boolean saysAsMuch(ClientException failure, ClientException earlier) {
    return Status.fromThrowable(failure).getCode() != Status.Code.DEADLINE_EXCEEDED
        && (ErrorNames.namesShard(failure) || !ErrorNames.namesShard(earlier));
  }
}
