package io.concordkv.edge.arrival;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Status;
import io.netty.channel.Channel;
import java.util.function.Consumer;

/// The memory of the incomplete requests of one connection.
public final class ConnectionArrivals {
  private final ArrivalMemory memory;

  /// Closes the connection, with a reason. It does nothing until the connection is attached.
  private Consumer<String> disconnect = _ -> {};

  /// The memory of this connection's incomplete requests.
  private long bytes;

  /// The part of `bytes` that belongs to requests from earlier periods.
  private long earlierBytes;

  public ConnectionArrivals(ArrivalMemory memory) {
    this.memory = memory;
  }

  /// Registers the connection until `channel` is closed.
  public void attach(Channel channel) {
    attach(reason -> ClientConnection.disconnect(channel, reason));
    var _ = channel.closeFuture().addListener(_ -> memory.remove(this));
  }

  /// @param disconnect closes the connection, and logs the reason
  void attach(Consumer<String> disconnect) {
    this.disconnect = disconnect;
    memory.add(this);
  }

  /// Returns the memory of a new request.
  public ArrivingRequest begin() {
    return new ArrivingRequest(this);
  }

  /// The budget of the process.
  public MemoryBudget budget() {
    return memory.budget();
  }

  /// Guards the counts of all connections.
  Object lock() {
    return memory;
  }

  boolean add(long more, boolean earlier) {
    if (!memory.add(bytes, more)) {
      return false;
    }
    bytes += more;
    earlierBytes += earlier ? more : 0;
    return true;
  }

  void remove(long freed, boolean earlier) {
    memory.remove(freed);
    bytes -= freed;
    earlierBytes -= earlier ? freed : 0;
  }

  /// The status for a call that may not have `more` bytes.
  public Status refusal(long more) {
    return ErrorStatuses.of(memory.refusal(bytes + more));
  }

  int period() {
    return memory.period();
  }

  void nextPeriod() {
    earlierBytes = bytes;
  }

  long bytes() {
    return bytes;
  }

  long earlierBytes() {
    return earlierBytes;
  }

  void disconnect() {
    disconnect.accept(
        "%d bytes of requests have been incomplete for over 5 s, and the memory for requests is short"
            .formatted(earlierBytes));
  }
}
