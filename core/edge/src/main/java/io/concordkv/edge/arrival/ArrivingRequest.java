package io.concordkv.edge.arrival;

/// The memory of one request while it arrives. Only the thread of its connection uses it.
public final class ArrivingRequest {
  private final ConnectionArrivals connection;

  /// The memory that this request holds.
  private long bytes;

  /// The period of [ArrivalMemory] in which the first of the bytes arrived.
  private int period;

  ArrivingRequest(ConnectionArrivals connection) {
    this.connection = connection;
  }

  /// Adds received bytes. Returns false, without a change, if the limit does not permit them: then
  /// refuse the request.
  public boolean add(long more) {
    synchronized (connection.lock()) {
      if (bytes == 0) {
        period = connection.period();
      }
      boolean fits = connection.add(more, earlier());
      bytes += fits ? more : 0;
      return fits;
    }
  }

  /// Sets the counted bytes to `total`. Returns false, without a change, if the limit does not
  /// permit the growth.
  public boolean resize(long total) {
    shrink(total);
    return total == bytes || add(total - bytes);
  }

  /// Frees the bytes above `total`.
  public void shrink(long total) {
    if (bytes > total) {
      synchronized (connection.lock()) {
        connection.remove(bytes - total, earlier());
      }
      bytes = total;
    }
  }

  /// The request is complete or refused. A further one may follow.
  public void end() {
    shrink(0);
  }

  private boolean earlier() {
    return period != connection.period();
  }
}
