package io.concordkv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.arrival.ArrivalMemory;
import io.concordkv.edge.arrival.HeaderBlocks;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/// A client that writes frames to a [GrpcConnection] in virtual time, and the calls that they
/// start. The method `Unary` is unary; all others are streams.
final class WiredClient implements AutoCloseable {
  static final int MESSAGE_BYTES = 2 << 20;
  static final Duration SHORTEST_PING = Duration.ofSeconds(5);
  static final Duration PING_INTERVAL = Duration.ofHours(3);
  static final Duration PING_TIMEOUT = Duration.ofSeconds(20);

  final MemoryBudget budget = MemoryBudget.ofHeap(128 << 20);
  final List<Served> calls = new ArrayList<>();

  /// The statuses that the metrics have counted.
  final List<Status.Code> counted = new ArrayList<>();

  /// The content of all DATA frames from the server.
  final ByteArrayOutputStream data = new ByteArrayOutputStream();

  /// Whether the socket of the server behaves as after a half close.
  boolean outputShut;

  final EmbeddedChannel server =
      new EmbeddedChannel() {
        @Override
        public long bytesBeforeWritable() {
          return outputShut ? Long.MAX_VALUE : super.bytesBeforeWritable();
        }
      };
  final Http2ConnectionHandler handler;

  /// Whether the socket of the server accepts bytes.
  boolean reading = true;

  private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
  private final EmbeddedChannel client = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
  private final ChannelHandlerContext context = client.pipeline().firstContext();
  private final DefaultHttp2FrameWriter writer = new DefaultHttp2FrameWriter();
  private final DefaultHttp2FrameReader reader = new DefaultHttp2FrameReader(false);
  private final List<String> frames = new ArrayList<>();

  /// A call as its service sees it.
  static final class Served extends ServerCall.Listener<byte[]> {
    final ServerCall<byte[], byte[]> call;
    final Metadata headers;
    final Context context = Context.current();
    final List<String> events = new ArrayList<>();
    final List<byte[]> messages = new ArrayList<>();
    Runnable whenMessage = () -> {};
    Runnable whenReady = () -> {};

    Served(ServerCall<byte[], byte[]> call, Metadata headers) {
      this.call = call;
      this.headers = headers;
    }

    /// Sends a watch response, which bypasses the method's marshaller. Returns its encoding.
    @SuppressWarnings("unchecked")
    byte[] sendEvents(byte[]... values) {
      var response = WatchResponse.newBuilder();
      for (var value : values) {
        response.addEventsBuilder().getKvBuilder().setValue(ByteString.copyFrom(value));
      }
      ((ServerCall<?, Object>) (ServerCall<?, ?>) call).sendMessage(response.build());
      return response.build().toByteArray();
    }

    @Override
    public void onMessage(byte[] message) {
      events.add("message " + message.length);
      messages.add(message);
      whenMessage.run();
    }

    @Override
    public void onHalfClose() {
      events.add("end");
    }

    @Override
    public void onReady() {
      events.add("ready");
      whenReady.run();
    }

    @Override
    public void onCancel() {
      events.add("cancel");
    }

    @Override
    public void onComplete() {
      events.add("complete");
    }
  }

  private static final class Raw implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        return stream.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  WiredClient() {
    var limits =
        new GrpcService.Limits(
            MESSAGE_BYTES, 1 << 20, Integer.MAX_VALUE, SHORTEST_PING, PING_INTERVAL, PING_TIMEOUT);
    var service = new GrpcService((name, _, _) -> method(name), List.of(), new Counts(), limits);
    server.freezeTime();
    server.config().setAllocator(allocator);
    var arrivals = ArrivalMemory.of(budget).open(server);
    handler = GrpcConnection.open(service, arrivals, Attributes.EMPTY);
    var blocks = new HeaderBlocks(arrivals, handler.connection().remote()::lastStreamCreated);
    server.pipeline().addLast(new Socket(), blocks, handler);
    var _ = context.write(Http2CodecUtil.connectionPrefaceBuf());
    var _ = writer.writeSettings(context, new Http2Settings(), client.newPromise());
    send((out, promise) -> out.writeSettingsAck(context, promise));
    var _ = frames();
  }

  private final class Socket extends ChannelOutboundHandlerAdapter {
    @Override
    public void flush(ChannelHandlerContext socket) {
      if (reading) {
        socket.flush();
      }
    }
  }

  private final class Counts extends ServerStreamTracer.Factory {
    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
      return new ServerStreamTracer() {
        @Override
        public void streamClosed(Status status) {
          counted.add(status.getCode());
        }
      };
    }
  }

  private ServerMethodDefinition<byte[], byte[]> method(String name) {
    return ServerMethodDefinition.create(
        MethodDescriptor.newBuilder(new Raw(), new Raw())
            .setType(name.endsWith("Unary") ? MethodType.UNARY : MethodType.BIDI_STREAMING)
            .setFullMethodName(name)
            .build(),
        (call, headers) -> {
          calls.add(new Served(call, headers));
          return calls.getLast();
        });
  }

  static Http2Headers headers(String method) {
    return new DefaultHttp2Headers(false)
        .method("POST")
        .scheme("http")
        .path("/test/" + method)
        .add("content-type", "application/grpc")
        .add("te", "trailers");
  }

  /// `message` with its prefix.
  static byte[] framed(int flag, byte[] message) {
    return ByteBuffer.allocate(RequestReader.PREFIX_BYTES + message.length)
        .put((byte) flag)
        .putInt(message.length)
        .put(message)
        .array();
  }

  /// Starts a call that wants `wanted` requests.
  Served start(int stream, Http2Headers headers, int wanted) {
    headers(stream, headers, false);
    var served = calls.getLast();
    served.events.clear();
    served.call.request(wanted);
    return served;
  }

  void headers(int stream, Http2Headers headers, boolean last) {
    send((out, promise) -> out.writeHeaders(context, stream, headers, 0, last, promise));
  }

  void data(int stream, byte[] bytes, boolean last) {
    var content = Unpooled.wrappedBuffer(bytes);
    send((out, promise) -> out.writeData(context, stream, content, 0, last, promise));
  }

  void reset(int stream) {
    send((out, promise) -> out.writeRstStream(context, stream, Http2Error.CANCEL.code(), promise));
  }

  void ping(boolean reply, long content) {
    send((out, promise) -> out.writePing(context, reply, content, promise));
  }

  /// Widens the windows of the connection and of a stream.
  void window(int stream, int bytes) {
    var _ = writer.writeWindowUpdate(context, 0, bytes, client.newPromise());
    send((out, promise) -> out.writeWindowUpdate(context, stream, bytes, promise));
  }

  private void send(BiFunction<DefaultHttp2FrameWriter, ChannelPromise, ChannelFuture> frame) {
    var _ = frame.apply(writer, client.newPromise());
    client.flush();
    var bytes = take(client);
    if (server.isOpen()) {
      server.writeInbound(bytes);
    } else {
      bytes.release();
    }
  }

  private ByteBuf take(EmbeddedChannel from) {
    var all = allocator.heapBuffer();
    for (ByteBuf part = from.readOutbound(); part != null; part = from.readOutbound()) {
      all.writeBytes(part);
      part.release();
    }
    return all;
  }

  void pass(Duration time) {
    server.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS);
    server.runPendingTasks();
  }

  long reservedBytes() {
    return budget.usedBytes(MemoryUse.REQUESTS);
  }

  /// Lets the server work, and describes the frames that it has sent since the last call.
  List<String> frames() {
    server.runPendingTasks();
    server.runPendingTasks();
    var bytes = take(server);
    try {
      reader.readFrame(context, bytes, new Described());
    } catch (Http2Exception e) {
      throw new AssertionError(e);
    } finally {
      bytes.release();
    }
    var described = List.copyOf(frames);
    frames.clear();
    return described;
  }

  private final class Described extends Http2FrameAdapter {
    @Override
    public void onHeadersRead(
        ChannelHandlerContext unused, int id, Http2Headers headers, int padding, boolean last) {
      var text = new StringJoiner(" ", id + (last ? " trailers " : " headers "), "");
      headers.remove("content-type");
      headers.forEach(header -> text.add(header.getKey() + "=" + header.getValue()));
      frames.add(text.toString());
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext unused, int id, ByteBuf content, int padding, boolean last) {
      frames.add(id + " data " + content.readableBytes());
      data.writeBytes(ByteBufUtil.getBytes(content));
      return 0;
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext unused, int id, long code) {
      frames.add(id + " reset " + Objects.requireNonNull(Http2Error.valueOf(code)));
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext unused, int id, int bytes) {
      if (id > 0) {
        frames.add(id + " window");
      }
    }

    @Override
    public void onPingRead(ChannelHandlerContext unused, long content) {
      frames.add("ping " + content);
    }

    @Override
    public void onPingAckRead(ChannelHandlerContext unused, long content) {
      frames.add("reply " + content);
    }

    @Override
    public void onGoAwayRead(ChannelHandlerContext unused, int last, long code, ByteBuf text) {
      frames.add("goaway " + last + " " + Objects.requireNonNull(Http2Error.valueOf(code)));
    }
  }

  /// Ends the connection. Each call must end exactly once, and all memory must be free then.
  @Override
  public void close() {
    if (server.isOpen()) {
      var _ = server.pipeline().firstContext().close();
    }
    var _ = frames();
    for (var served : calls) {
      assertThat(served.events).filteredOn(List.of("cancel", "complete")::contains).hasSize(1);
      assertThat(served.events.getLast()).isIn("cancel", "complete");
      assertThat(served.context.isCancelled()).isTrue();
    }
    assertThat(budget.unusedBytes()).isEqualTo(budget.totalBytes());
    assertThat(allocator.metric().usedHeapMemory() + allocator.metric().usedDirectMemory())
        .as("bytes of buffers that were not released")
        .isZero();
  }
}
