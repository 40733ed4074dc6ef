package io.concordkv.node.copy;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import java.util.function.Consumer;
import java.util.function.Function;

/// The way to any member of a cluster: in the same process, or through the service `Journals`.
public interface ClusterLink {
  /// Sends a request. `reply` runs later, on the loop of the caller.
  void send(ClusterCall call, Bytes request, Completion<Bytes> reply);

  /// Sends a call whose request `request` encodes, and replies with the decoded response.
  default <T> void call(
      ClusterCall call,
      Consumer<ByteWriter> request,
      Function<ByteReader, T> answer,
      Completion<T> reply) {
    send(call, CallPayloads.encode(request), CallPayloads.decoding(answer, reply));
  }

  /// Reads the state of the cluster linearizably. It changes nothing there.
  default void describe(Completion<CopyFacts> reply) {
    call(ClusterCall.DESCRIBE, _ -> {}, CopyFacts::read, reply);
  }
}
