package io.concordkv.bench.differential;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;

/// A stream in both directions of which only the first response counts.
final class FirstAnswer implements AutoCloseable {
  private final BlockingClientCall<byte[], byte[]> call;

  FirstAnswer(Channel channel, MethodDescriptor<byte[], byte[]> method, CallOptions options) {
    call = ClientCalls.blockingBidiStreamingCall(channel, method, options);
  }

  byte[] ask(byte[] message) {
    try {
      call.write(message);
      var answer = call.read();
      if (answer == null) {
        throw Status.OK.withDescription("the stream ended without an answer").asRuntimeException();
      }
      return answer;
    } catch (StatusException e) {
      throw e.getStatus().asRuntimeException();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    call.cancel("the first answer was enough", null);
  }
}
