package io.concordkv.edge.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Lets a call wait for the end of a split. A shard that refuses a request because of a split has
/// not executed it, so writes may be sent again, too. Reads also wait for a shard that is without a
/// leader, or whose member has just stopped.
public final class SplitRetries {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final Duration READ_PAUSE = Duration.ofMillis(100);

  /// The last one comes from a half whose replicas have not all applied the end of the copy.
  private static final List<ErrorCode> REFUSALS =
      List.of(
          ErrorCode.SHARD_IS_SPLIT, ErrorCode.SHARD_OF_OTHER_KEYSPACE, ErrorCode.NO_REPLICA_HERE);

  static final Status INTERRUPTED =
      Status.UNAVAILABLE.withDescription(
          "concordkv: a shard of the keyspace is being split or moved: repeat the call");

  private final BooleanSupplier ended;
  private final LongSupplier remainingNanos;

  /// The time of the first failure, or 0 if there was none.
  private long startNanos;

  public SplitRetries(UnaryCall<?> call) {
    this(call::ended, call::remainingNanos);
  }

  public SplitRetries(ShardRequests requests) {
    this(requests::ended, requests::remainingNanos);
  }

  private SplitRetries(BooleanSupplier ended, LongSupplier remainingNanos) {
    this.ended = ended;
    this.remainingNanos = remainingNanos;
  }

  /// Whether the caller should find the shards of its request again.
  public static boolean isRefusal(Status status) {
    var code = ErrorStatuses.codeOf(status);
    return code != null && REFUSALS.contains(code);
  }

  /// Waits before the next attempt, or throws if there is to be none. Blocks.
  public void await(Status failure) throws StatusException {
    await(failure, ErrorCode.SHARD_UNAVAILABLE);
  }

  /// @param outage the error if the shard stays unavailable
  void await(Status failure, ErrorCode outage) throws StatusException {
    if (!isRefusal(failure) || ended.getAsBoolean()) {
      throw failure.asException();
    } else if (!pause(PAUSE, failure)) {
      throw (ShardOutages.namesShard(failure) ? renamed(failure, outage) : INTERRUPTED)
          .asException();
    }
  }

  /// Gives `NO_REPLICA_HERE` another code, and keeps its details. With that name, a client would
  /// repeat the call at another member.
  private static Status renamed(Status refusal, ErrorCode code) {
    var head = ErrorCode.NO_REPLICA_HERE.message();
    var text = String.valueOf(refusal.getDescription());
    return ErrorStatuses.of(code)
        .withDescription(code.message() + text.substring(text.indexOf(head) + head.length()));
  }

  /// Waits before the next attempt of a request to one shard that changes nothing, or throws if
  /// there is to be none. Blocks.
  ///
  /// @param splits whether the caller also waits for the end of a split
  void awaitShard(StatusException failed, boolean splits) throws StatusException {
    var status = failed.getStatus();
    boolean mayPass = status.getCode() == Status.Code.UNAVAILABLE || (splits && isRefusal(status));
    if (!mayPass || ErrorStatuses.isSessionEnd(status) || ended.getAsBoolean()) {
      throw failed;
    } else if (!pause(READ_PAUSE, status)) {
      throw withoutAdvice(failed);
    }
  }

  /// Removes the advice to ask another member from the error of a shard that no member serves.
  static StatusException withoutAdvice(StatusException failed) {
    var status = failed.getStatus();
    boolean absent = isRefusal(status) && ShardOutages.namesShard(status);
    return absent ? renamed(status, ErrorCode.SHARD_UNAVAILABLE).asException() : failed;
  }

  void succeeded() {
    startNanos = 0;
  }

  /// False if the failures have lasted for too long, or if a shard is unavailable and the client
  /// has only a quarter of its time left.
  private boolean pause(Duration pause, Status failure) throws StatusException {
    long now = System.nanoTime();
    startNanos = startNanos == 0 ? now : startNanos;
    long margin = Math.max((now - startNanos) / 3, ShardOutages.MARGIN_NANOS);
    boolean due = remainingNanos.getAsLong() < pause.toNanos() + margin;
    if (now - startNanos > PATIENCE.toNanos() || (due && ShardOutages.namesShard(failure))) {
      return false;
    }
    try {
      Thread.sleep(pause);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
    }
  }
}
