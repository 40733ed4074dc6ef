package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Scheduler;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Reserves the memory of the large responses of a shard, from the read until the response is sent.
/// All shards share the limit [MemoryUse#ANSWERS].
///
/// A request without free memory waits, first in, first out. It has not read or changed anything,
/// so it can still be refused. Small responses are not counted.
public final class AnswerMemory {
  /// Maximum size of a small response.
  public static final long SMALL_BYTES = 16 << 10;

  private final NodeConfig config;
  private final Scheduler loop;
  private final MemoryAccount account;

  /// The waiting requests, each with the task that fails it.
  private final Map<MemoryReservation, Consumer<ConcordException>> waiting = new LinkedHashMap<>();

  private boolean closed;

  /// Releases the memory of a response.
  private static <T> Reply<T> holding(MemoryReservation memory, Reply<T> reply) {
    return new RequestStep<>(
        reply,
        answer -> {
          reply.done(answer);
          reply.whenSent(memory::close);
        },
        error -> {
          memory.close();
          reply.failed(error);
        });
  }

  AnswerMemory(NodeConfig config, Env env, int keyspace) {
    this.config = config;
    loop = env.loop();
    account = env.memory().account(MemoryUse.ANSWERS, "#" + keyspace);
  }

  /// The limit of one response.
  long limitBytes() {
    return Math.min(config.mvcc().maxAnswerBytes(), account.limitBytes());
  }

  /// The size of the largest response that a reservation of `bytes` covers.
  static long tolerated(long bytes) {
    return bytes + bytes / 8 + SMALL_BYTES;
  }

  /// Runs `next`, with the reply to use, once there is memory for a response that is built when a
  /// log entry is applied.
  void reserveForChange(long bytes, Reply<Result> reply, Consumer<Reply<Result>> next) {
    long limit = Math.min(limitBytes(), config.mvcc().maxChangeAnswerBytes());
    reserve(
        bytes, false, reply, held -> next.accept(new ChangeAnswer(held, account, bytes, limit)));
  }

  /// Runs `next`, with the reply to use, once there is memory for a response of `bytes`.
  <T> void reserve(long bytes, Reply<T> reply, Consumer<Reply<T>> next) {
    reserve(bytes, true, reply, next);
  }

  /// @param reads whether the request changes nothing, so that the circuit breaker may cancel it
  private <T> void reserve(long bytes, boolean reads, Reply<T> reply, Consumer<Reply<T>> next) {
    if (bytes > limitBytes()) {
      reply.failed(tooLarge(bytes, limitBytes()));
      return;
    }
    boolean provided;
    try {
      provided = reply.caller().providesAnswerMemory(bytes);
    } catch (ConcordException refused) {
      reply.failed(refused);
      return;
    }
    if (provided || bytes <= SMALL_BYTES) {
      next.accept(reply);
      return;
    }
    var memory = account.open();
    Runnable granted =
        () -> {
          if (reads) {
            memory.cancelWith(reply.caller()::shed);
          }
          next.accept(holding(memory, reply));
        };
    if (closed) {
      reply.failed(new ConcordException(ErrorCode.STOPPED));
    } else if (memory.tryAdd(bytes)) {
      granted.run();
    } else if (waiting.size() >= config.maxPending()) {
      reply.failed(account.refusal(bytes));
    } else {
      await(memory, bytes, reply, granted);
    }
  }

  private void await(MemoryReservation memory, long bytes, Reply<?> reply, Runnable granted) {
    var timer = loop.after(config.requestTimeout(), () -> fail(memory, account.refusal(bytes)));
    waiting.put(
        memory,
        error -> {
          timer.cancel();
          reply.failed(error);
        });
    reply.whenCancelled(() -> fail(memory, new ConcordException(ErrorCode.CANCELED)));
    memory.await(
        bytes,
        bytes,
        result ->
            loop.post(() -> {
              if (result != MemoryReservation.WaitResult.GRANTED) {
                fail(memory, notGranted(account, bytes));
              } else if (waiting.remove(memory) != null) {
                timer.cancel();
                granted.run();
              }
            }));
  }

  /// The error for a wait for `bytes` that has ended as too large.
  public static ConcordException notGranted(MemoryAccount account, long bytes) {
    return account.exceedsRealMemory(bytes) || bytes <= account.freeBytes()
        ? account.refusal(bytes)
        : tooLarge(bytes, Math.min(bytes - 1, account.freeBytes()));
  }

  /// The error for a response of `bytes` that no wait can help.
  public static ConcordException tooLarge(long bytes, long limit) {
    return new ConcordException(
        ErrorCode.ANSWER_TOO_LARGE,
        "%s: it takes %d bytes of memory, and %d are allowed by the limit for answers"
            .formatted(ErrorCode.ANSWER_TOO_LARGE.message(), bytes, limit));
  }

  private void fail(MemoryReservation memory, ConcordException why) {
    var failure = waiting.remove(memory);
    if (failure != null) {
      memory.close();
      failure.accept(why);
    }
  }

  public void close() {
    closed = true;
    List.copyOf(waiting.keySet())
        .forEach(memory -> fail(memory, new ConcordException(ErrorCode.STOPPED)));
  }
}
