package io.concordkv.bench;

import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/// The calls of clients that each send one request after the other.
final class UnaryCalls implements LoadDriver.Operation {
  private static final long RETRY_MILLIS = 10;

  private final ClientChannels channels;
  private final int clients;
  private final MethodDescriptor<byte[], byte[]> method;
  private final Supplier<byte[]> requests;
  private IntFunction<Metadata> headers = _ -> new Metadata();
  private int nextChannel;

  UnaryCalls(
      ClientChannels channels,
      int clients,
      MethodDescriptor<?, ?> method,
      Supplier<byte[]> requests) {
    this.channels = channels;
    this.clients = clients;
    this.method = RawMethods.of(method);
    this.requests = requests;
  }

  /// Gives each request an idempotency key, from one slot for each client.
  UnaryCalls keyed() {
    var name = Metadata.Key.of("idempotency-key", Metadata.ASCII_STRING_MARSHALLER);
    var slots = new String[clients];
    Arrays.setAll(slots, _ -> "concord." + UUID.randomUUID().toString().replace("-", "") + ".");
    var sequences = new long[clients];
    headers =
        client -> {
          var own = new Metadata();
          own.put(name, slots[client] + ++sequences[client]);
          return own;
        };
    return this;
  }

  /// Returns the closed load of these clients.
  LoadDriver load(AnswerCounter tally) {
    return LoadDriver.closed(channels, tally, clients, RETRY_MILLIS, this);
  }

  @Override
  public void start(int client, Consumer<Status> ended) {
    // With fewer clients than channels the calls use the channels round-robin, like a balancing
    // client.
    int channel = clients < channels.count() ? nextChannel++ : client;
    var call = channels.get(channel & Integer.MAX_VALUE).newCall(method, CallOptions.DEFAULT);
    RawMethods.send(call, headers.apply(client), requests.get(), ended);
  }
}
