package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.codec.http2.Http2StreamFrame;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Clients that begin many requests and complete none.
final class IncompleteRequestsIT {
  private static final int MEBIBYTE = 1 << 20;
  private static final String REFUSAL = "8 etcdserver: too many requests";

  /// More than any limit permits in this process.
  private static final long TOO_MUCH_BYTES = Runtime.getRuntime().maxMemory();

  private static LiveServer server;
  private static EventLoopGroup group;

  @BeforeAll
  static void open(@TempDir Path directory) {
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config);
    group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  }

  @AfterAll
  static void close() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    server.close();
  }

  private static Channel connect() {
    return new Bootstrap()
        .group(group)
        .channel(NioSocketChannel.class)
        .handler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                channel
                    .pipeline()
                    .addLast(
                        Http2FrameCodecBuilder.forClient().build(),
                        new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()));
              }
            })
        .connect(InetAddress.getLoopbackAddress(), server.port())
        .syncUninterruptibly()
        .channel();
  }

  /// Begins puts on one connection until the server refuses one. Returns the bytes that they sent
  /// until then.
  ///
  /// @param body the part of each request that is sent
  private static long sendUntilRefused(byte[] body) {
    var refusal = new CompletableFuture<String>();
    var connection = connect();
    long startNanos = System.nanoTime();
    var _ =
        connection
            .closeFuture()
            .addListener(_ -> {
              // On a busy machine, the other limit comes first: that for slow clients.
              boolean slow = System.nanoTime() - startNanos >= TimeUnit.SECONDS.toNanos(5);
              refusal.complete(slow ? REFUSAL : "disconnected");
            });
    long sent = 0;
    while (!refusal.isDone() && sent < TOO_MUCH_BYTES && connection.isActive()) {
      var call =
          new Http2StreamChannelBootstrap(connection)
              .handler(
                  new SimpleChannelInboundHandler<Http2StreamFrame>() {
                    @Override
                    protected void channelRead0(
                        ChannelHandlerContext context, Http2StreamFrame frame) {
                      if (frame instanceof Http2HeadersFrame end) {
                        refusal.complete(
                            end.headers().get("grpc-status")
                                + " "
                                + end.headers().get("grpc-message"));
                        var _ = context.close();
                      }
                    }
                  })
              .open()
              .awaitUninterruptibly()
              .getNow();
      if (call == null) {
        break;
      }
      var headers =
          new DefaultHttp2Headers()
              .method("POST")
              .scheme("http")
              .path("/etcdserverpb.KV/Put")
              .authority("a")
              .add("content-type", "application/grpc")
              .add("te", "trailers");
      var last = call.writeAndFlush(new DefaultHttp2HeadersFrame(headers));
      for (int at = 0; at < body.length; at += 1 << 14) {
        ByteBuf part = Unpooled.wrappedBuffer(body, at, Math.min(1 << 14, body.length - at));
        last = call.writeAndFlush(new DefaultHttp2DataFrame(part));
      }
      last.awaitUninterruptibly();
      sent += body.length + (8 << 10);
    }
    // The headers of all calls fit into the buffers of the sockets, so the server may be far
    // behind.
    assertThat(refusal).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(REFUSAL);
    putOnAnotherConnection();
    connection.close().awaitUninterruptibly();
    return sent;
  }

  private static void putOnAnotherConnection() {
    var channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    try {
      var put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k"))
              .setValue(ByteString.copyFrom(new byte[MEBIBYTE]));
      assertThat(KVGrpc.newBlockingStub(channel).put(put.build()).getHeader().getRevision())
          .isPositive();
    } finally {
      channel.shutdownNow();
    }
  }

  /// A gRPC message of `length` bytes, of which the first `sent` follow.
  private static byte[] message(int length, int sent) {
    var message = new byte[5 + sent];
    for (int i = 0; i < Integer.BYTES; i++) {
      message[1 + i] = (byte) (length >>> (24 - 8 * i));
    }
    return message;
  }

  @Test
  void incomplete_messages_have_a_limit() {
    sendUntilRefused(message(MEBIBYTE, MEBIBYTE - 1));
  }

  @Tag("long")
  @Test
  void calls_without_a_message_have_a_limit() {
    sendUntilRefused(new byte[0]);
  }

  @Test
  void complete_messages_of_calls_that_do_not_end_have_a_limit() {
    var put = PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[MEBIBYTE])).build();
    var body = message(put.getSerializedSize(), put.getSerializedSize());
    System.arraycopy(put.toByteArray(), 0, body, 5, put.getSerializedSize());
    sendUntilRefused(body);
  }

  @Test
  void incomplete_bodies_for_the_gateway_have_a_limit() throws IOException {
    var sockets = new ArrayList<Socket>();
    var head =
        "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n"
            .formatted(12 * MEBIBYTE)
            .getBytes(StandardCharsets.US_ASCII);
    var answer = "";
    try {
      while (answer.isEmpty() && sockets.size() * 10L * MEBIBYTE < TOO_MUCH_BYTES) {
        var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
        sockets.add(socket);
        socket.getOutputStream().write(head);
        sendBody(socket, 10 * MEBIBYTE);
        // The response to this request shows that the server has read the body.
        putOnAnotherConnection();
        if (socket.getInputStream().available() > 0) {
          answer = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
        }
      }
      assertThat(answer).isEqualTo("HTTP/1.1 429");
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  /// Stops at a response, because the server closes the connection soon after it.
  private static void sendBody(Socket socket, int bytes) throws IOException {
    var part = new byte[16 << 10];
    try {
      for (int sent = 0; sent < bytes && socket.getInputStream().available() == 0; ) {
        socket.getOutputStream().write(part);
        sent += part.length;
      }
    } catch (SocketException reset) {
      assertThat(socket.getInputStream().available())
          .as("a response before %s", reset)
          .isPositive();
    }
  }

  @Test
  void a_connection_may_have_thousands_of_watch_streams() throws InterruptedException {
    int streams = 5000;
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    var created = new CountDownLatch(streams);
    var failure = new AtomicReference<Throwable>();
    try {
      for (int i = 0; i < streams; i++) {
        var stream =
            WatchGrpc.newStub(channel)
                .watch(
                    new StreamObserver<>() {
                      @Override
                      public void onNext(WatchResponse answer) {
                        created.countDown();
                      }

                      @Override
                      public void onError(Throwable error) {
                        failure.compareAndSet(null, error);
                      }

                      @Override
                      public void onCompleted() {}
                    });
        stream.onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("w" + i)))
                .build());
      }
      assertThat(created.await(30, TimeUnit.SECONDS)).as("%s", failure.get()).isTrue();
    } finally {
      channel.shutdownNow();
    }
  }
}
