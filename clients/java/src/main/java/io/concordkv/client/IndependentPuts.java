package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/// Sends many puts concurrently, and those of one key one after the other.
final class IndependentPuts {
  private static final int MAX_IN_FLIGHT = 32;

  private static final String NOT_SENT =
      "the put was not sent, because an earlier put of its key has an unknown outcome";

  private IndependentPuts() {}

  static List<PutResult> send(KvClient kv, List<PutRequest> puts) {
    var slots = new Semaphore(MAX_IN_FLIGHT);
    var latest = new HashMap<ByteString, CompletableFuture<PutResult>>();
    var results = new ArrayList<CompletableFuture<PutResult>>(puts.size());
    for (var put : puts) {
      acquire(slots);
      var earlier = latest.get(put.getKey());
      var sent =
          earlier == null ? kv.putAsync(put) : earlier.thenCompose(last -> after(last, kv, put));
      var result =
          sent.handle(IndependentPuts::result).whenComplete((any, broken) -> slots.release());
      latest.put(put.getKey(), result);
      results.add(result);
    }
    return requireSuccess(puts, results.stream().map(CallRouter::await).toList());
  }

  private static List<PutResult> requireSuccess(List<PutRequest> puts, List<PutResult> results) {
    var failures = results.stream().flatMap(result -> result.failure().stream()).toList();
    if (failures.isEmpty()) {
      return results;
    }
    var unknown = failures.stream().filter(ClientException.OutcomeUnknown.class::isInstance);
    var keys = puts.stream().map(PutRequest::getKey).toList();
    throw new ClientException.PutsFailed(
        keys, results, failures.size(), unknown.findFirst().orElse(failures.get(0)));
  }

  /// A put with an unknown outcome could still overwrite the next one.
  private static CompletableFuture<PutResponse> after(PutResult last, KvClient kv, PutRequest put) {
    var failure = last.failure().orElse(null);
    if (failure instanceof ClientException.OutcomeUnknown) {
      return CompletableFuture.failedFuture(kv.aborted(NOT_SENT));
    }
    return failure != null && NOT_SENT.equals(failure.getMessage())
        ? CompletableFuture.failedFuture(failure)
        : kv.putAsync(put);
  }

  private static void acquire(Semaphore slots) {
    try {
      slots.acquire();
    } catch (InterruptedException e) {
      throw ClientThreads.interrupted("earlier puts");
    }
  }

  private static PutResult result(@Nullable PutResponse response, @Nullable Throwable failure) {
    if (response != null) {
      return new PutResult(response.getHeader().getRevision(), Optional.empty());
    }
    var cause = CallRouter.cause(failure);
    if (cause instanceof ClientException known) {
      return new PutResult(0, Optional.of(known));
    }
    throw new CompletionException(cause);
  }
}
