package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import org.jspecify.annotations.Nullable;

/// The reply to a change, with the memory for its response. The response may have grown when the
/// change is applied. The log cannot wait for memory, so it then gets only what is free.
final class ChangeAnswer implements Reply<Result> {
  private final Reply<Result> reply;
  private final MemoryAccount account;
  private final long limitBytes;

  /// The memory that is reserved for the response.
  private long reservedBytes;

  /// The reservation beyond the first estimate, or null if none was needed.
  private @Nullable MemoryReservation growth;

  /// @param reply holds `reservedBytes`
  ChangeAnswer(Reply<Result> reply, MemoryAccount account, long reservedBytes, long limitBytes) {
    this.reply = reply;
    this.account = account;
    this.reservedBytes = reservedBytes;
    this.limitBytes = limitBytes;
  }

  /// Tries to raise the reservation to `bytes`, and returns the size that the response may have.
  long reserve(long bytes) {
    long wanted = Math.min(bytes, limitBytes);
    if (wanted > AnswerMemory.tolerated(reservedBytes)) {
      growth = growth == null ? account.open() : growth;
      reservedBytes = growth.tryAdd(wanted - reservedBytes) ? wanted : reservedBytes;
    }
    return Math.min(limitBytes, AnswerMemory.tolerated(reservedBytes));
  }

  @Override
  public void done(Result answer) {
    reply.done(answer);
    if (growth != null) {
      reply.whenSent(growth::close);
    }
  }

  @Override
  public void failed(ConcordException error) {
    if (growth != null) {
      growth.close();
    }
    reply.failed(error);
  }

  @Override
  public Caller caller() {
    return reply.caller();
  }

  @Override
  public boolean cancelled() {
    return reply.cancelled();
  }

  @Override
  public void whenCancelled(Runnable task) {
    reply.whenCancelled(task);
  }
}
