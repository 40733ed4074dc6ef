package io.concordkv.edge.sharded;

import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.grpc.StatusException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Sends range requests to one shard, one after the other. Sending does not wait for the response,
/// so several shards can read at the same time.
final class ShardRead implements AutoCloseable {
  private final ShardRequests requests;
  private final long shard;
  private final SplitRetries attempts;

  /// The last request, for a repetition.
  private RangeRequest request = RangeRequest.getDefaultInstance();

  /// Its call, or null before the first request.
  private ShardRequests.@Nullable Answers<RangeResponse> sent;

  /// The memory of its response, or null before the first request.
  private AssembledAnswer.@Nullable Part part;

  /// The reason why that request could not be sent, or null.
  private @Nullable StatusException unsent;

  ShardRead(ShardRequests requests, long shard) {
    this.requests = requests;
    this.shard = shard;
    attempts = new SplitRetries(requests);
  }

  /// @param memory has the response
  void send(RangeRequest next, AssembledAnswer.Part memory) {
    close();
    part = memory;
    request = next;
    unsent = null;
    try {
      sent = requests.start(shard, KVGrpc.getRangeMethod(), next, memory);
    } catch (StatusException e) {
      unsent = e;
    }
  }

  /// Waits for the response to the last request.
  RangeResponse receive() throws StatusException {
    while (true) {
      try {
        var answer = answer();
        close();
        attempts.succeeded();
        return answer;
      } catch (StatusException e) {
        attempts.awaitShard(e, false);
        send(request, Objects.requireNonNull(part));
      }
    }
  }

  private RangeResponse answer() throws StatusException {
    if (unsent != null) {
      throw unsent;
    } else if (sent == null) {
      throw new IllegalStateException("no request was sent");
    }
    return sent.next();
  }

  @Override
  public void close() {
    if (sent != null) {
      sent.close();
      sent = null;
    }
  }
}
