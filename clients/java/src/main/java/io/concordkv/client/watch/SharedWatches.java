package io.concordkv.client.watch;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.WatchesResponse;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The watches of a client at one member. They share one stream of etcd's `Watch`, and in a sharded
/// keyspace one of `Store/Watches`. Each still looks like a call of its own. Any thread may call
/// it; this object is the lock of its streams and their watches.
public final class SharedWatches {
  /// Ends a watch that should resume at once from its position. Its member has no fault.
  static final Status RESUME =
      Status.UNAVAILABLE.withDescription("the watch resumes on a new call");

  /// A larger request gets its own stream, because its refusal would end all watches.
  private static final int MAX_SHARED_REQUEST_BYTES = 64 << 10;

  /// The time after which a member without `Store/Watches` may have been upgraded.
  private static final long OLDER_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// Creates the calls to the member.
  public interface Calls {
    /// @param token identifies the user; empty: none
    <Q, A> ClientCall<Q, A> create(MethodDescriptor<Q, A> method, String token);
  }

  private final Calls calls;
  private @Nullable EtcdWatchStream etcd;
  private @Nullable StoreWatchStream store;
  private long olderNanos = System.nanoTime() - OLDER_NANOS;

  public SharedWatches(Calls calls) {
    this.calls = calls;
  }

  /// Whether a watch has ended only to resume from its position.
  public static boolean isResumption(Status status) {
    return RESUME.equals(status);
  }

  /// Starts etcd's watch.
  public synchronized WatchConnection watch(
      WatchCreateRequest create,
      boolean sharded,
      String token,
      Consumer<WatchConnection.Arrival> receiver) {
    ClientCall<WatchRequest, WatchResponse> call;
    if (create.getSerializedSize() > MAX_SHARED_REQUEST_BYTES || (sharded && isOlder())) {
      call = calls.create(WatchGrpc.getWatchMethod(), token);
    } else if (sharded) {
      call =
          store(token).add(WatchesRequest.newBuilder().setKeys(create), WatchesResponse::getKeys);
    } else {
      if (etcd == null || !etcd.admits(token)) {
        etcd = new EtcdWatchStream(this, calls, token);
      }
      call = etcd.add();
    }
    return WatchConnection.ofKeyspace(
        call, WatchRequest.newBuilder().setCreateRequest(create).build(), receiver);
  }

  /// Starts a watch over shards.
  public synchronized WatchConnection watch(
      WatchRangeRequest request, String token, Consumer<WatchConnection.Arrival> receiver) {
    ClientCall<WatchRangeRequest, WatchRangeResponse> call =
        request.getSerializedSize() > MAX_SHARED_REQUEST_BYTES || isOlder()
            ? calls.create(StoreGrpc.getWatchMethod(), token)
            : store(token)
                .add(WatchesRequest.newBuilder().setRange(request), WatchesResponse::getRange);
    return WatchConnection.ofShards(call, request, receiver);
  }

  private StoreWatchStream store(String token) {
    if (store == null || !store.admits(token)) {
      store = new StoreWatchStream(this, calls, token);
    }
    return store;
  }

  private boolean isOlder() {
    return System.nanoTime() - olderNanos < OLDER_NANOS;
  }

  /// The member lacks `Store/Watches`, so each watch over shards gets a stream of its own.
  void noteOlderMember() {
    olderNanos = System.nanoTime();
  }
}
