package io.concordkv.server.keyspace;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.server.call.ReceivedMessage;
import io.concordkv.server.wire.KvRequests;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Protects the scans of Java clients that do not know splits. Any thread may call it.
///
/// If a refusal mentions the header of the shard, such a client repeats its call in the whole
/// keyspace. Its scan would take that answer for one shard, and return the keys of the others
/// twice. So the first page of a scan gets another error. Later pages name a revision, which the
/// whole keyspace refuses.
public record OlderScans(Supplier<ShardMap> map) implements ServerInterceptor {
  private static final Metadata.Key<String> KEYSPACE = header(KeyspaceSelector.HEADER);
  private static final Metadata.Key<String> SHARD = header(ShardName.HEADER);
  private static final Metadata.Key<String> KNOWS_SPLITS = header("concord-splits");
  private static final Metadata.Key<String> AGENT = header("user-agent");

  /// With this code, a client with several endpoints also reads the shards again.
  private static final Status OUTDATED =
      Status.UNIMPLEMENTED.withDescription(
          "concordkv: a shard of this scan was split. Open the client again, or upgrade the Java client");

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!headers.containsKey(SHARD)
        || headers.containsKey(KNOWS_SPLITS)
        || RequestProxy.isPassed(headers)
        || !String.valueOf(headers.get(AGENT)).contains("grpc-java")
        || !call.getMethodDescriptor()
            .getFullMethodName()
            .equals(KVGrpc.getRangeMethod().getFullMethodName())) {
      return next.startCall(call, headers);
    }
    var keyspace = String.valueOf(headers.get(KEYSPACE));
    var scans = new CompletableFuture<Boolean>();
    var guarded =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            if (String.valueOf(status.getDescription()).contains("header " + ShardName.HEADER)) {
              // A missing shard is refused before its request is read.
              call.request(1);
              var _ = scans.thenAccept(scan -> call.close(scan ? OUTDATED : status, trailers));
            } else {
              call.close(status, trailers);
            }
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(guarded, headers)) {
      @Override
      public void onMessage(Q message) {
        scans.complete(beginsScan(keyspace, request(message)));
        super.onMessage(message);
      }

      @Override
      public void onHalfClose() {
        scans.complete(false);
        super.onHalfClose();
      }
    };
  }

  private boolean beginsScan(String name, RangeRequest request) {
    var keyspace = map.get().keyspace(name);
    return keyspace != null
        && keyspace.isSharded()
        && request.getLimit() > 0
        && request.getRevision() == 0
        && !request.getKey().isEmpty()
        && !request.getRangeEnd().isEmpty()
        && new HashBuckets(keyspace.partitioning())
                .commonBucket(KvRequests.span(request.getKey(), request.getRangeEnd()))
            == null;
  }

  /// A call that this member passes on has encoded messages. A malformed request counts as an empty
  /// one.
  private static RangeRequest request(Object message) {
    try {
      return switch (message) {
        case ReceivedMessage.Message<?>(RangeRequest parsed, _, _) -> parsed;
        case byte[] encoded ->
            DiscardUnknownFieldsParser.wrap(RangeRequest.parser()).parseFrom(encoded);
        default -> RangeRequest.getDefaultInstance();
      };
    } catch (InvalidProtocolBufferException malformed) {
      return RangeRequest.getDefaultInstance();
    }
  }
}
