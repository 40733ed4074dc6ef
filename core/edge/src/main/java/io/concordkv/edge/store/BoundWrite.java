package io.concordkv.edge.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.proto.v1.BindKeyRequest;
import io.concordkv.proto.v1.KeyedKVGrpc;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// One request of a write whose chosen key must be bound in its home shard.
///
/// 1. The request binds the key, as a [holder][io.concordkv.node.intent.HeldBinding].
/// 2. It executes the write.
/// 3. After a rejection it releases the binding, and then responds. So the caller's next write
///    finds the key free, unless another request holds it.
public final class BoundWrite {
  /// Limit of the wait for a release. The rejection stands without it.
  private static final long RELEASE_NANOS = Duration.ofSeconds(5).toNanos();

  private static final SecureRandom RANDOM = new SecureRandom();

  private final KeyspaceCalls calls;
  private final String keyspace;
  private final BindKeyRequest binding;

  /// @param keyspace the one that owns the key
  /// @param resent whether an earlier request of this write has got no response
  public BoundWrite(
      KeyspaceCalls calls, String keyspace, IdempotencyKey key, int fingerprint, boolean resent) {
    this.calls = calls;
    this.keyspace = keyspace;
    binding =
        BindKeyRequest.newBuilder()
            .setIdempotencyKey(ByteStrings.of(key.name()))
            .setFingerprint(fingerprint)
            .setHolder(RANDOM.nextLong() | 1)
            .setResent(resent)
            .build();
  }

  /// Binds the key, and passes `write` the reply that it must complete. A failed binding ends the
  /// [KeyspaceCalls] instead.
  ///
  /// @param usesKey tells whether a response of the write has used up the key
  public <T> void run(Reply<T> reply, Predicate<T> usesKey, Consumer<Reply<T>> write) {
    Consumer<T> done =
        response -> respond(!usesKey.test(response), reply, () -> reply.done(response));
    Consumer<ConcordException> failed =
        error -> respond(isRejection(error.code()), reply, () -> reply.failed(error));
    send(calls, binding, () -> write.accept(new RequestStep<>(reply, done, failed)));
  }

  /// Whether a request with this error has had no effect, and never will.
  static boolean isRejection(ErrorCode code) {
    return switch (code.kind()) {
      case INVALID_ARGUMENT,
          NOT_FOUND,
          RESOURCE_EXHAUSTED,
          FAILED_PRECONDITION,
          OUT_OF_RANGE,
          PERMISSION_DENIED,
          UNAUTHENTICATED,
          ABORTED ->
          true;
      case UNAVAILABLE ->
          code == ErrorCode.NO_LEADER
              || code == ErrorCode.UNHEALTHY
              || code == ErrorCode.NOT_PRIMARY
              || code == ErrorCode.LOCK_TIMEOUT;
      case CANCELED, DEADLINE_EXCEEDED, DATA_LOSS, UNKNOWN -> false;
    };
  }

  /// Runs `response` once, after the release if there is one.
  void respond(boolean releases, Reply<?> reply, Runnable response) {
    if (!releases) {
      response.run();
      return;
    }
    long limitNanos = Math.min(RELEASE_NANOS, reply.caller().remainingNanos() / 2);
    var ended = new CompletableFuture<Boolean>();
    var _ = ended.completeOnTimeout(false, limitNanos, TimeUnit.NANOSECONDS).thenRun(response);
    send(
        calls.separate(_ -> ended.complete(false)),
        binding.toBuilder().setRelease(true).setResent(false).build(),
        () -> ended.complete(true));
  }

  private void send(KeyspaceCalls group, BindKeyRequest request, Runnable done) {
    group.call(
        keyspace, ShardQueries.ONLY, KeyedKVGrpc.getBindKeyMethod(), request, _ -> done.run());
  }
}
