package io.concordkv.client.history;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.internal.watch.WatchHistory;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;

/// Detects that a keyspace's history ID differs from the first one that a response reported. After
/// a restore, the same revisions can refer to different changes. It is thread-safe.
///
/// A watch receives no events from a different history, and reconnects instead. Its member may just
/// be lagging, so the next read or write decides whether the history has changed.
public final class HistoryGuard {
  private static final List<String> WATCHES =
      List.of(
          WatchGrpc.getWatchMethod().getFullMethodName(),
          StoreGrpc.getWatchMethod().getFullMethodName());

  private static final long READ_PERIOD_NANOS = 1_000_000_000;

  private volatile long readNanos = System.nanoTime();
  private volatile String history = "";
  private volatile boolean doubted;
  private volatile boolean changed;

  /// Creates a guard that accepts the first history ID that it sees.
  public HistoryGuard() {}

  /// Opens the guarded client.
  public ConcordClient open(ClientOptions options) {
    return ConcordClient.open(options, channel -> channel.intercept(new Interceptor()));
  }

  /// The accepted history ID. It is empty until the cluster reports one, which etcd never does.
  public String history() {
    return history;
  }

  /// Whether the response to a read or write has reported a different history ID.
  public boolean changed() {
    return changed;
  }

  /// Whether the history ID has changed, for a client that only watches and so has no responses
  /// that would show it.
  ///
  /// @param read reads any key; it runs after a watch has met another history. While the history is
  ///   unknown it runs once a second: an upgraded cluster cannot name it in an open watch
  public boolean changed(Runnable read) {
    boolean due = history.isEmpty() && System.nanoTime() - readNanos > READ_PERIOD_NANOS;
    if ((doubted || due) && !changed) {
      doubted = false;
      try {
        read.run();
      } catch (ClientException e) {
        if (e instanceof ClientException.Rejected refused && !refused.isTemporary()) {
          throw e;
        }
        doubted = true;
      }
      readNanos = System.nanoTime();
    }
    return changed;
  }

  /// Forgets the accepted history ID, so that the next response sets it.
  public synchronized void reset() {
    history = "";
    doubted = false;
    changed = false;
  }

  private synchronized boolean admits(String named, boolean watch) {
    if (history.isEmpty() || history.equals(named)) {
      history = named;
      return true;
    }
    if (watch) {
      doubted = true;
    } else {
      changed = true;
    }
    return !watch;
  }

  private final class Interceptor implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      var call = next.newCall(method, options);
      boolean watch = WATCHES.contains(method.getFullMethodName());
      if (!watch && !KVGrpc.SERVICE_NAME.equals(method.getServiceName())) {
        return call;
      }
      return new SimpleForwardingClientCall<>(call) {
        @Override
        public void start(Listener<A> listener, Metadata sent) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                private String named = "";

                @Override
                public void onHeaders(Metadata headers) {
                  named = WatchHistory.named(headers);
                  super.onHeaders(headers);
                }

                @Override
                public void onMessage(A message) {
                  if (admits(named, watch)) {
                    super.onMessage(message);
                  } else {
                    call.cancel("the member has another history", null);
                  }
                }
              },
              sent);
        }
      };
    }
  }
}
