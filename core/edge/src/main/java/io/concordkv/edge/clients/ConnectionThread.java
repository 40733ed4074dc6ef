package io.concordkv.edge.clients;

import io.grpc.Attributes;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// The thread that writes the responses of a call to the network. A call from inside the process
/// has none: its receiver gets the messages themselves.
public final class ConnectionThread {
  private static final Attributes.Key<Executor> KEY =
      Attributes.Key.create("io.concordkv.connection-thread");

  private ConnectionThread() {}

  /// Returns the executor of a call with these attributes; null for a local call.
  public static @Nullable Executor of(Attributes call) {
    return call.get(KEY);
  }

  public static Attributes addTo(Attributes connection, Executor thread) {
    return connection.toBuilder().set(KEY, thread).build();
  }

  /// Returns the attributes for a local call on behalf of `call`.
  public static Attributes removeFrom(Attributes call) {
    return of(call) == null ? call : call.toBuilder().discard(KEY).build();
  }
}
