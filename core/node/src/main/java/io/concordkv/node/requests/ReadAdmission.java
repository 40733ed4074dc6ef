package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Reply;
import io.concordkv.replica.Replica;
import java.util.function.BooleanSupplier;

/// Decides whether and when a request may read the local state. On the loop.
public final class ReadAdmission {
  private final Replica replica;
  private final LinearizableReads linearizable;
  private final BooleanSupplier witness;
  private final BooleanSupplier serves;

  /// @param witness whether this member is a witness, which has no data
  /// @param serves false while a split forbids reads
  public ReadAdmission(
      Replica replica,
      LinearizableReads linearizable,
      BooleanSupplier witness,
      BooleanSupplier serves) {
    this.replica = replica;
    this.linearizable = linearizable;
    this.witness = witness;
    this.serves = serves;
  }

  /// Runs `read` at once if it is serializable, otherwise as soon as it is linearizable. Fails
  /// `reply` if this member has no data.
  public void admit(boolean serializable, Reply<?> reply, Runnable wanted) {
    admit(serializable, 0, reply, wanted);
  }

  /// The same for a read that may miss the writes of the last `stalenessNanos`.
  void admit(boolean serializable, long stalenessNanos, Reply<?> reply, Runnable wanted) {
    Runnable read =
        () -> {
          if (serves.getAsBoolean()) {
            wanted.run();
          } else {
            reply.failed(new ConcordException(ErrorCode.SHARD_IS_SPLIT));
          }
        };
    if (replica.lacksState()) {
      reply.failed(new ConcordException(ErrorCode.UNHEALTHY));
    } else if (witness.getAsBoolean()) {
      reply.failed(new ConcordException(ErrorCode.NOT_SUPPORTED_FOR_WITNESS));
    } else if (serializable) {
      read.run();
    } else {
      linearizable.awaitWithin(stalenessNanos, reply, read);
    }
  }
}
