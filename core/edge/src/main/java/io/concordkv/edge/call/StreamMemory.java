package io.concordkv.edge.call;

import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;

/// Admits a stream if there is memory for it. The stream holds it until its last response has left.
/// A stream with a single request also holds that request, and a copy of its keys.
record StreamMemory<Q, A>(MemoryAccount account, ServerCallHandler<ReceivedMessage<Q>, A> handler)
    implements ServerCallHandler<ReceivedMessage<Q>, A> {
  @Override
  public ServerCall.Listener<ReceivedMessage<Q>> startCall(
      ServerCall<ReceivedMessage<Q>, A> call, Metadata headers) {
    var memory = account.open();
    long bytes = KeyspaceMemory.STREAM_BYTES + KeyspaceMemory.bytes(headers);
    if (!memory.tryAdd(bytes)) {
      call.close(ErrorStatuses.of(account.refusal(bytes)), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    boolean single = call.getMethodDescriptor().getType().clientSendsOneMessage();
    return new SimpleForwardingServerCallListener<>(handler.startCall(call, headers)) {
      @Override
      public void onMessage(ReceivedMessage<Q> message) {
        if (single
            && message instanceof ReceivedMessage.Message<Q> request
            && !memory.tryAdd(2 * request.memoryBytes())) {
          var refusal = ErrorStatuses.of(account.refusal(2 * request.memoryBytes()));
          super.onMessage(new ReceivedMessage.Refused<>(refusal));
        } else {
          super.onMessage(message);
        }
      }

      @Override
      public void onCancel() {
        memory.close();
        super.onCancel();
      }

      @Override
      public void onComplete() {
        memory.close();
        super.onComplete();
      }
    };
  }
}
