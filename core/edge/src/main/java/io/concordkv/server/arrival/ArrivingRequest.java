package io.concordkv.server.arrival;

/// The memory of one request while it arrives.
public final class ArrivingRequest {
  private final ConnectionArrivals connection;
  private long bytes;
  private int period;

  ArrivingRequest(ConnectionArrivals connection) {
    this.connection = connection;
  }

  /// Adds received bytes. Returns false, without a change, if the limit does not permit them: then
  /// refuse the request.
  public boolean add(long more) {
    if (bytes == 0) {
      period = connection.period();
    }
    boolean fits = connection.add(more, earlier());
    bytes += fits ? more : 0;
    return fits;
  }

  /// The request is complete or refused. A further one may follow.
  public void end() {
    if (bytes > 0) {
      connection.remove(bytes, earlier());
      bytes = 0;
    }
  }

  private boolean earlier() {
    return period != connection.period();
  }
}
