package io.concordkv.client.internal.watch;

import io.concordkv.proto.etcdserverpb.WatchProgressRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/// The call of a watch at one member. It requests at most [#WINDOW] messages ahead of its receiver.
public final class WatchConnection {
  private static final int WINDOW = 16;
  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  private final ClientCall<?, ?> call;
  private final Runnable progress;
  private final Consumer<Arrival> receiver;
  private volatile String history = "";

  /// A message or the end of a connection. They arrive on threads of gRPC.
  public sealed interface Arrival {
    WatchConnection from();
  }

  /// @param cursor the positions behind a message of a watch over shards, which has no header
  public record Message(WatchConnection from, WatchResponse message, List<WatchPosition> cursor)
      implements Arrival {}

  public record Ended(WatchConnection from, StatusRuntimeException status) implements Arrival {}

  private WatchConnection(ClientCall<?, ?> call, Runnable progress, Consumer<Arrival> receiver) {
    this.call = call;
    this.progress = progress;
    this.receiver = receiver;
  }

  /// Starts the watch of etcd.
  public static WatchConnection ofKeyspace(
      ClientCall<WatchRequest, WatchResponse> call,
      WatchRequest create,
      Consumer<Arrival> receiver) {
    var connection = new WatchConnection(call, () -> call.sendMessage(PROGRESS), receiver);
    connection.start(call, create, message -> new Message(connection, message, List.of()));
    return connection;
  }

  /// Starts a watch over shards.
  public static WatchConnection ofShards(
      ClientCall<WatchRangeRequest, WatchRangeResponse> call,
      WatchRangeRequest request,
      Consumer<Arrival> receiver) {
    var connection = new WatchConnection(call, () -> {}, receiver);
    connection.start(
        call,
        request,
        message ->
            new Message(
                connection,
                WatchResponse.newBuilder().addAllEvents(message.getEventsList()).build(),
                message.getCursorList()));
    call.halfClose();
    return connection;
  }

  private <Q, A> void start(ClientCall<Q, A> typed, Q first, Function<A, Message> each) {
    typed.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            history = WatchHistory.named(headers);
          }

          @Override
          public void onMessage(A message) {
            receiver.accept(each.apply(message));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            receiver.accept(new Ended(WatchConnection.this, status.asRuntimeException(trailers)));
          }
        },
        new Metadata());
    typed.request(WINDOW);
    typed.sendMessage(first);
  }

  /// The id of the history that the member has named, or an empty string if it has named none.
  public String history() {
    return history;
  }

  /// Call it when the receiver has taken a message.
  public void requestMessage() {
    call.request(1);
  }

  /// Asks for a progress notification. Those of a watch over shards come without a request.
  public void requestProgress() {
    progress.run();
  }

  public void cancel(String reason) {
    call.cancel(reason, null);
  }
}
