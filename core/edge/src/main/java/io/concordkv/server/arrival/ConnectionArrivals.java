package io.concordkv.server.arrival;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.server.clients.ClientConnection;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Status;
import io.netty.channel.Channel;

/// The memory of the incomplete requests of one connection.
public final class ConnectionArrivals {
  private final ArrivalMemory memory;
  private Runnable disconnect = () -> {};
  private long bytes;

  /// The part of `bytes` that belongs to requests from earlier periods.
  private long earlierBytes;

  public ConnectionArrivals(ArrivalMemory memory) {
    this.memory = memory;
  }

  /// Registers the connection until `channel` is closed.
  public void attach(Channel channel) {
    attach(() -> ClientConnection.abort(channel));
    var _ = channel.closeFuture().addListener(_ -> memory.remove(this));
  }

  /// @param disconnect closes the connection
  void attach(Runnable disconnect) {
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
    disconnect.run();
  }
}
