package io.concordkv.edge.sharded;

import com.google.protobuf.MessageLite;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.local.OneAnswer;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.v1.BindKeyRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// A unary call on its way to the shards of its keys. It finds them anew after a split.
final class RoutedCall<A> {
  /// The work for a call that needs several shards. It blocks.
  interface Merge<A> {
    A run(ShardRequests requests, List<Long> shards, AssembledAnswer memory) throws StatusException;
  }

  private final UnaryCall<A> call;
  private final ShardRequests requests;
  private final MethodDescriptor<?, A> method;
  private final MessageLite request;
  private final SplitRetries retries;

  /// Create it on the thread on which the call has arrived.
  RoutedCall(ShardedCalls calls, UnaryCall<A> call, MessageLite request) {
    this.call = call;
    this.request = request;
    requests = calls.of(call);
    method = call.serverCall().getMethodDescriptor();
    retries = new SplitRetries(call);
  }

  /// Passes the call to one shard.
  void to(LongSupplier shard) {
    pass(shard.getAsLong(), () -> to(shard));
  }

  /// Passes the call on if it has only one shard, and otherwise runs `merge`.
  void to(Supplier<List<Long>> found, Merge<A> merge) {
    var shards = found.get();
    Runnable again = () -> to(found, merge);
    if (shards.size() == 1) {
      pass(shards.getFirst(), again);
      return;
    }
    var memory = call.assemble();
    call.attemptAside(() -> {
      try {
        var answer = merge.run(requests, shards, memory);
        memory.trim();
        call.answer(answer);
      } catch (StatusException e) {
        memory.close();
        failed(e.getStatus(), ErrorCode.SHARD_UNAVAILABLE, again);
      }
    });
  }

  private void pass(long shard, Runnable again) {
    // No shard has executed a part of the call, and this name tells a client so.
    var outage = isWrite() ? ErrorCode.UNHEALTHY : ErrorCode.SHARD_UNAVAILABLE;
    requests.pass(
        shard,
        method,
        request,
        new OneAnswer<>(call::answer, status -> failed(status, outage, again), call::whenSent));
  }

  private boolean isWrite() {
    return request instanceof PutRequest
        || request instanceof DeleteRangeRequest
        || request instanceof TxnRequest
        || request instanceof BindKeyRequest;
  }

  private void failed(Status status, ErrorCode outage, Runnable again) {
    if (!SplitRetries.isRefusal(status)) {
      call.fail(status);
      return;
    }
    call.attemptAside(() -> {
      try {
        retries.await(status, outage);
        again.run();
      } catch (StatusException e) {
        call.fail(e.getStatus());
      }
    });
  }
}
