package io.concordkv.client.internal.watch;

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
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/// The watches of a client at one member. Those with the same token share one stream of etcd's
/// `Watch`, or in a sharded keyspace one of `Store/Watches`. Each still looks like a call of its
/// own. The caller holds the lock of the client's watches.
public final class SharedWatches {
  /// Ends a watch that should resume at once from its position. Its member has no fault.
  static final Status RESUME =
      Status.UNAVAILABLE.withDescription("the watch resumes on a new call");

  /// A larger request gets its own stream, because its refusal would end all watches.
  private static final int MAX_SHARED_REQUEST_BYTES = 64 << 10;

  /// A stream outlives its token, so that a new login disturbs no watch. Beyond this number of
  /// streams, the watches of the smallest one resume with the current token.
  static final int MAX_STREAMS = 16;

  /// Creates the calls to the member.
  public interface Calls {
    /// @param token identifies the user, or is empty for a call without one
    <Q, A> ClientCall<Q, A> create(MethodDescriptor<Q, A> method, String token);
  }

  final Object lock;
  final Calls calls;

  /// The open streams, the oldest first.
  final List<SharedStream<?, ?>> streams = new ArrayList<>();

  public SharedWatches(Object lock, Calls calls) {
    this.lock = lock;
    this.calls = calls;
  }

  /// Whether a watch has ended only to resume from its position.
  public static boolean isResumption(Status status) {
    return RESUME.equals(status);
  }

  /// Starts etcd's watch.
  public WatchConnection watch(
      WatchCreateRequest create,
      boolean sharded,
      String token,
      Consumer<WatchConnection.Arrival> receiver) {
    ClientCall<WatchRequest, WatchResponse> call;
    if (create.getSerializedSize() > MAX_SHARED_REQUEST_BYTES) {
      call = calls.create(WatchGrpc.getWatchMethod(), token);
    } else if (sharded) {
      call =
          store(token).add(WatchesRequest.newBuilder().setKeys(create), WatchesResponse::getKeys);
    } else {
      call = stream(EtcdWatchStream.class, token, EtcdWatchStream::new).add();
    }
    return WatchConnection.ofKeyspace(
        call, WatchRequest.newBuilder().setCreateRequest(create).build(), receiver);
  }

  /// Starts a watch over shards.
  public WatchConnection watch(
      WatchRangeRequest request, String token, Consumer<WatchConnection.Arrival> receiver) {
    ClientCall<WatchRangeRequest, WatchRangeResponse> call =
        request.getSerializedSize() > MAX_SHARED_REQUEST_BYTES
            ? calls.create(StoreGrpc.getWatchMethod(), token)
            : store(token)
                .add(WatchesRequest.newBuilder().setRange(request), WatchesResponse::getRange);
    return WatchConnection.ofShards(call, request, receiver);
  }

  private StoreWatchStream store(String token) {
    return stream(StoreWatchStream.class, token, StoreWatchStream::new);
  }

  private <S extends SharedStream<?, ?>> S stream(
      Class<S> kind, String token, BiFunction<SharedWatches, String, S> create) {
    SharedStream<?, ?> smallest = null;
    for (var stream : streams) {
      if (kind.isInstance(stream) && stream.token.equals(token)) {
        return kind.cast(stream);
      }
      // Among equals, the position of the youngest is the least likely to be compacted.
      smallest = smallest == null || stream.size() <= smallest.size() ? stream : smallest;
    }
    if (smallest != null && streams.size() >= MAX_STREAMS) {
      smallest.end(RESUME, SharedStream.NO_HEADERS);
    }
    return create.apply(this, token);
  }
}
