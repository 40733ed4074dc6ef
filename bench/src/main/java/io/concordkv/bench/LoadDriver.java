package io.concordkv.bench;

import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Repeats an asynchronous operation on the loop of the [ClientChannels], and counts its outcomes.
///
/// - In a closed load, each client starts its next operation when its previous one has ended.
/// - A paced load starts operations on a fixed schedule, whatever their responses are. Each latency
///   counts from the scheduled time. So a stall delays all operations that fall into it, as it
///   would those of many independent clients.
public final class LoadDriver implements ClientLoad {
  /// One operation, such as a call.
  public interface Operation {
    /// @param number the client of a closed load, or the position in a paced one
    /// @param ended must be called once, on the loop
    void start(int number, Consumer<Status> ended);
  }

  private sealed interface Schedule {}

  private record Closed(int clients, long retryMillis) implements Schedule {}

  private record Paced(long periodNanos) implements Schedule {}

  private final ClientChannels channels;
  private final AnswerCounter tally;
  private final Schedule schedule;
  private final Operation operation;
  private long limit = Long.MAX_VALUE;
  private long started;
  private int pending;

  private LoadDriver(
      ClientChannels channels, AnswerCounter tally, Schedule schedule, Operation operation) {
    this.channels = channels;
    this.tally = tally;
    this.schedule = schedule;
    this.operation = operation;
  }

  /// @param retryMillis the pause of a client after a failure
  public static LoadDriver closed(
      ClientChannels channels,
      AnswerCounter tally,
      int clients,
      long retryMillis,
      Operation operation) {
    return new LoadDriver(channels, tally, new Closed(clients, retryMillis), operation);
  }

  public static LoadDriver paced(
      ClientChannels channels, AnswerCounter tally, double perSecond, Operation operation) {
    if (perSecond <= 0) {
      throw new IllegalArgumentException("the rate must be positive, not " + perSecond);
    }
    return new LoadDriver(channels, tally, new Paced((long) (1e9 / perSecond)), operation);
  }

  /// Stops the load after it has started `count` operations.
  public LoadDriver limit(long count) {
    limit = count;
    return this;
  }

  @Override
  public void start() {
    switch (schedule) {
      case Closed(int clients, long retryMillis) -> {
        for (int client = 0; client < clients; client++) {
          repeat(client, retryMillis);
        }
      }
      case Paced(long periodNanos) -> startDue(System.nanoTime(), periodNanos);
    }
  }

  private void repeat(int client, long retryMillis) {
    if (stopped()) {
      return;
    }
    started++;
    pending++;
    long startNanos = System.nanoTime();
    operation.start(
        client,
        status -> {
          Runnable next =
              () -> {
                pending--;
                repeat(client, retryMillis);
              };
          tally.ended(status, startNanos);
          if (status.isOk() || stopped()) {
            next.run();
          } else {
            // A call to a member that is down fails at once, so a direct retry would recurse.
            var _ = channels.loop().schedule(next, retryMillis, TimeUnit.MILLISECONDS);
          }
        });
  }

  private void startDue(long firstNanos, long periodNanos) {
    long now = System.nanoTime();
    while (!stopped()) {
      long dueNanos = firstNanos + started * periodNanos;
      if (dueNanos - now > 0) {
        Runnable later = () -> startDue(firstNanos, periodNanos);
        var _ = channels.loop().schedule(later, dueNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        return;
      }
      pending++;
      operation.start(
          (int) started++,
          status -> {
            pending--;
            tally.ended(status, dueNanos);
          });
    }
  }

  @Override
  public void stop() {
    limit = started;
  }

  /// Whether the load starts no further operation.
  public boolean stopped() {
    return started >= limit;
  }

  @Override
  public boolean idle() {
    return pending == 0;
  }
}
