package io.concordkv.edge.forward;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Calls to two members on real connections. Member 1 is preferred, and fails in different ways.
final class ReplicaCallIT {
  private static final TxnRequest READING =
      TxnRequest.newBuilder()
          .addSuccess(RequestOp.newBuilder().setRequestRange(RangeRequest.getDefaultInstance()))
          .build();
  private static final TxnRequest WRITING =
      TxnRequest.newBuilder()
          .addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.getDefaultInstance()))
          .build();

  private static final MethodDescriptor.Marshaller<byte[]> ENCODED =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream stream) {
          return new byte[0];
        }
      };

  private final Peer first = new Peer();
  private final Peer second = new Peer();
  private final ReplicaChoice choice = ReplicaChoice.among(List.of(1L, 2L));
  private final ReplicaCalls calls =
      new ReplicaCalls(
          new MemberLiveness(), member -> (member == 1 ? first : second).channel, null);

  /// A member that responds to each call with an empty message, unless it is frozen.
  private static final class Peer extends HandlerRegistry {
    /// The methods of all calls but probes.
    final List<String> received = new CopyOnWriteArrayList<>();

    final CompletableFuture<ServerCall<?, ?>> firstCall = new CompletableFuture<>();
    final Server server;
    final ManagedChannel channel;
    volatile boolean frozen;

    Peer() {
      try {
        server =
            NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .fallbackHandlerRegistry(this)
                .build()
                .start();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      channel =
          NettyChannelBuilder.forAddress(server.getListenSockets().getFirst())
              .usePlaintext()
              .disableRetry()
              .build();
    }

    @Override
    public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
      var method =
          KVGrpc.getPutMethod().toBuilder(ENCODED, ENCODED).setFullMethodName(name).build();
      return ServerMethodDefinition.create(
          method,
          (call, _) -> {
            if (!name.startsWith(HealthGrpc.SERVICE_NAME)) {
              received.add(method.getBareMethodName());
              firstCall.complete(call);
            }
            if (!frozen) {
              call.sendHeaders(new Metadata());
              call.sendMessage(new byte[0]);
              call.close(Status.OK, new Metadata());
            }
            return new ServerCall.Listener<>() {};
          });
    }
  }

  @BeforeEach
  void freezeFirstMember() {
    // A response from the future stays fresh on a machine of any speed.
    choice.responded(
        1, ReplicaChoice.Service.SERVING, 0, System.nanoTime() + TimeUnit.HOURS.toNanos(1));
    first.frozen = true;
  }

  @AfterEach
  void stop() {
    for (var peer : List.of(first, second)) {
      peer.channel.shutdownNow();
      peer.server.shutdownNow();
    }
  }

  private CompletableFuture<Status.Code> start(MethodSpec<?, ?> spec, MessageLite request) {
    return start(calls, spec, request);
  }

  private CompletableFuture<Status.Code> start(
      ReplicaCalls calls, MethodSpec<?, ?> spec, MessageLite request) {
    var method = spec.method().toBuilder(ENCODED, ENCODED).setSchemaDescriptor(spec).build();
    var call =
        calls
            .to(choice, Metadata::new)
            .newCall(method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
    var end = new CompletableFuture<Status.Code>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status.getCode());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request.toByteArray());
    call.halfClose();
    return end;
  }

  @Test
  void a_sent_write_stays_at_a_frozen_member_and_is_not_repeated_after_its_end() {
    var write = start(EtcdMethods.TXN, WRITING);
    first.firstCall.join();
    assertThat(start(EtcdMethods.RANGE, RangeRequest.getDefaultInstance()).join())
        .isEqualTo(Status.Code.OK);
    assertThat(write).isNotDone();

    first.channel.shutdownNow();

    assertThat(write.join()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(second.received).containsExactly("Range");
  }

  @Tag("long")
  @Test
  void a_call_does_not_wait_for_ever_for_its_connection() throws IOException {
    try (var mute = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var channel =
          NettyChannelBuilder.forAddress(mute.getLocalSocketAddress()).usePlaintext().build();
      try {
        var toMute = new ReplicaCalls(new MemberLiveness(), _ -> channel, null);
        assertThat(start(toMute, EtcdMethods.TXN, WRITING).join())
            .isEqualTo(Status.Code.UNAVAILABLE);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void a_failed_keepalive_counts_as_a_lost_connection() {
    var progress = new CallProgress();
    progress
        .newClientStreamTracer(ClientStreamTracer.StreamInfo.newBuilder().build(), new Metadata())
        .streamCreated(Attributes.EMPTY, new Metadata());

    assertThat(progress.explain(Status.UNAVAILABLE, "member").getCause()).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"RST_STREAM", "GOAWAY"})
  void no_error_of_http2_rejects_a_sent_write(String frame) throws IOException {
    for (int code = 0; code < 15; code++) {
      try (var member = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        var channel =
            NettyChannelBuilder.forAddress(member.getLocalSocketAddress())
                .usePlaintext()
                .disableRetry()
                .build();
        try {
          var write =
              start(
                  new ReplicaCalls(new MemberLiveness(), _ -> channel, null),
                  EtcdMethods.TXN,
                  WRITING);
          try (var connection = member.accept()) {
            endFirstRequest(connection, frame, code);
            assertThat(write.join())
                .as("code %d", code)
                .isIn(Status.Code.UNAVAILABLE, Status.Code.CANCELLED);
          }
        } finally {
          channel.shutdownNow();
        }
      }
    }
  }

  /// Responds to the first message with an error of HTTP/2, and ends the connection.
  private static void endFirstRequest(Socket connection, String frame, int code)
      throws IOException {
    var in = new DataInputStream(connection.getInputStream());
    var out = connection.getOutputStream();
    var settings = "000000040000000000";
    out.write(HexFormat.of().parseHex(settings));
    in.skipNBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".length());
    int type;
    int stream;
    do {
      int lengthAndType = in.readInt();
      type = lengthAndType & 0xff;
      in.skipNBytes(1);
      stream = in.readInt();
      in.skipNBytes(lengthAndType >>> 8);
    } while (type != Http2FrameTypes.DATA);
    var head = frame.equals("RST_STREAM") ? "0000040300" : "000008070000000000";
    out.write(HexFormat.of().parseHex("%s%08x%08x".formatted(head, stream, code)));
    connection.shutdownOutput();
  }

  @Test
  void a_read_leaves_a_frozen_member() {
    assertThat(start(EtcdMethods.TXN, READING).join()).isEqualTo(Status.Code.OK);
  }

  @Test
  void a_write_that_a_stopped_replica_fails_is_not_repeated() {
    var write = start(EtcdMethods.PUT, PutRequest.getDefaultInstance());
    first.firstCall.join().close(ErrorStatuses.of(ErrorCode.STOPPED), new Metadata());

    assertThat(write.join()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(second.received).isEmpty();
  }

  @Test
  void a_read_that_a_stopped_replica_fails_is_repeated() {
    var _ =
        first.firstCall.thenAccept(
            call -> call.close(ErrorStatuses.of(ErrorCode.STOPPED), new Metadata()));

    assertThat(start(EtcdMethods.TXN, READING).join()).isEqualTo(Status.Code.OK);
  }

  @Test
  void a_write_that_no_connection_takes_goes_to_the_next_member() {
    first.channel.shutdownNow();

    assertThat(start(EtcdMethods.TXN, WRITING).join()).isEqualTo(Status.Code.OK);
    assertThat(second.received).containsExactly("Txn");
  }

  @Test
  void a_watch_at_a_frozen_member_ends_and_the_next_one_avoids_that_member() {
    var request = WatchRequest.getDefaultInstance();

    assertThat(start(EtcdMethods.WATCH, request).join()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(start(EtcdMethods.WATCH, request).join()).isEqualTo(Status.Code.OK);
  }
}
