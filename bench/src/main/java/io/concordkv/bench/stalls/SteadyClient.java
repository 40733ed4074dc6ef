package io.concordkv.bench.stalls;

import com.google.protobuf.ByteString;
import io.concordkv.bench.AnswerCounter;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.LoadDriver;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.function.Consumer;

/// A paced load of puts and linearizable reads of ten keys, sent round-robin to all nodes.
public final class SteadyClient implements AutoCloseable {

  private static final int KEYS = 10;

  private final ClientChannels channels;
  private final Metadata headers;
  private final AnswerCounter tally = new AnswerCounter();
  private final LoadDriver load;
  private final MethodDescriptor<byte[], byte[]> put = RawMethods.of(KVGrpc.getPutMethod());
  private final MethodDescriptor<byte[], byte[]> range = RawMethods.of(KVGrpc.getRangeMethod());

  /// @param headers of all requests
  /// @param channels closed with this client
  /// @param perSecond the number of requests in a second
  public SteadyClient(ClientChannels channels, Metadata headers, int perSecond) {
    this.channels = channels;
    this.headers = headers;
    tally.count(true);
    load = LoadDriver.paced(channels, tally, perSecond, this::send);
    channels.run(load::start);
  }

  /// The latencies since the last call, of the requests that got a response.
  public SteadyLatencies take() {
    return channels.ask(() -> {
      var taken = SteadyLatencies.of(tally.nanos(), tally.errors());
      if (tally.errors() > 0) {
        System.err.println(
            tally.errors() + " requests of the steady client failed: " + tally.lastError());
      }
      tally.reset();
      return taken;
    });
  }

  private void send(int number, Consumer<Status> ended) {
    var key = ByteString.copyFromUtf8("steady/" + number / 2 % KEYS);
    boolean write = number % 2 == 0;
    var request =
        write
            ? PutRequest.newBuilder().setKey(key).setValue(key).build().toByteArray()
            : RangeRequest.newBuilder().setKey(key).build().toByteArray();
    var call = channels.get(number / 2).newCall(write ? put : range, CallOptions.DEFAULT);
    RawMethods.send(call, copy(headers), request, ended);
  }

  /// gRPC changes the headers of a call.
  private static Metadata copy(Metadata headers) {
    var copy = new Metadata();
    copy.merge(headers);
    return copy;
  }

  @Override
  public void close() {
    channels.run(load::stop);
    channels.close();
  }
}
