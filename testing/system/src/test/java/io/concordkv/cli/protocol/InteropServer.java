package io.concordkv.cli.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.concordkv.edge.arrival.ArrivalMemory;
import io.concordkv.edge.call.UnknownMethods;
import io.concordkv.server.grpc.GrpcConnection;
import io.concordkv.server.grpc.GrpcService;
import io.concordkv.tls.context.TlsContext;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Serves the `TestService` of gRPC's interop suite with the transport of a member. The numbers of
/// the fields are those of `grpc/testing/messages.proto`.
final class InteropServer implements AutoCloseable {
  private static final String SERVICE = "grpc.testing.TestService";
  private static final Map<String, MethodType> METHODS =
      Map.of(
          SERVICE + "/EmptyCall", MethodType.UNARY,
          SERVICE + "/UnaryCall", MethodType.UNARY,
          SERVICE + "/StreamingInputCall", MethodType.CLIENT_STREAMING,
          SERVICE + "/StreamingOutputCall", MethodType.SERVER_STREAMING,
          SERVICE + "/FullDuplexCall", MethodType.BIDI_STREAMING);

  private static final Set<Metadata.Key<?>> ECHOED_HEADER =
      Set.of(Metadata.Key.of("x-grpc-test-echo-initial", Metadata.ASCII_STRING_MARSHALLER));
  private static final Set<Metadata.Key<?>> ECHOED_TRAILER =
      Set.of(Metadata.Key.of("x-grpc-test-echo-trailing-bin", Metadata.BINARY_BYTE_MARSHALLER));

  private static final int PAYLOAD = 1;
  private static final int BODY = 2;
  private static final int RESPONSE_SIZES = 2;
  private static final int RESPONSE_STATUS = 7;

  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Channel listener;

  InteropServer(@Nullable TlsContext tls) {
    var uncounted =
        new ServerStreamTracer.Factory() {
          @Override
          public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new ServerStreamTracer() {};
          }
        };
    var pings = Duration.ofSeconds(5);
    var limits = new GrpcService.Limits(4 << 20, 1 << 20, 100, pings, Duration.ZERO, pings);
    var service = new GrpcService((name, _, _) -> method(name), List.of(), uncounted, limits);
    var memory = ArrivalMemory.ofHeap();
    listener =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (tls != null) {
                      channel.pipeline().addLast(tls.handler(channel));
                    }
                    var grpc = GrpcConnection.open(service, memory.open(channel), Attributes.EMPTY);
                    channel.pipeline().addLast(grpc);
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();
  }

  int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  private static ServerMethodDefinition<?, ?> method(String name) {
    var type = METHODS.get(name);
    if (type == null) {
      return Objects.requireNonNull(new UnknownMethods(Set.of(SERVICE)).lookupMethod(name, null));
    }
    var method = MethodDescriptor.newBuilder(new Fields(), new Fields());
    return ServerMethodDefinition.create(
        method.setFullMethodName(name).setType(type).build(), TestCall::new);
  }

  private static final class Fields implements MethodDescriptor.Marshaller<UnknownFieldSet> {
    @Override
    public InputStream stream(UnknownFieldSet message) {
      return message.toByteString().newInput();
    }

    @Override
    public UnknownFieldSet parse(InputStream message) {
      return fields(message);
    }
  }

  private static UnknownFieldSet fields(InputStream message) {
    try {
      return UnknownFieldSet.parseFrom(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<UnknownFieldSet> parts(UnknownFieldSet message, int field) {
    var encoded = message.getField(field).getLengthDelimitedList();
    return encoded.stream().map(part -> fields(part.newInput())).toList();
  }

  private static int number(UnknownFieldSet message, int field) {
    return message.getField(field).getVarintList().getFirst().intValue();
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return message.getField(field).getLengthDelimitedList().getFirst();
  }

  private static UnknownFieldSet message(int number, Field.Builder field) {
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build();
  }

  private static final class TestCall extends ServerCall.Listener<UnknownFieldSet> {
    private final ServerCall<UnknownFieldSet, UnknownFieldSet> call;
    private final MethodType type;
    private final Metadata trailers = new Metadata();
    private int receivedBytes;

    TestCall(ServerCall<UnknownFieldSet, UnknownFieldSet> call, Metadata headers) {
      this.call = call;
      type = call.getMethodDescriptor().getType();
      trailers.merge(headers, ECHOED_TRAILER);
      var echo = new Metadata();
      echo.merge(headers, ECHOED_HEADER);
      call.sendHeaders(echo);
      call.request(1);
    }

    @Override
    public void onMessage(UnknownFieldSet request) {
      if (request.hasField(RESPONSE_STATUS)) {
        var wanted = parts(request, RESPONSE_STATUS).getFirst();
        var status = Status.fromCodeValue(number(wanted, 1));
        call.close(status.withDescription(bytes(wanted, 2).toStringUtf8()), trailers);
      } else if (type == MethodType.CLIENT_STREAMING) {
        receivedBytes += bytes(parts(request, PAYLOAD).getFirst(), BODY).size();
      } else if (type != MethodType.UNARY) {
        parts(request, RESPONSE_SIZES).forEach(each -> answer(number(each, 1)));
      } else if (request.hasField(RESPONSE_SIZES)) {
        answer(number(request, RESPONSE_SIZES));
      } else {
        call.sendMessage(UnknownFieldSet.getDefaultInstance());
      }
      call.request(1);
    }

    private void answer(int bytes) {
      var zeros = ByteString.copyFrom(new byte[bytes]);
      var payload = message(BODY, Field.newBuilder().addLengthDelimited(zeros)).toByteString();
      call.sendMessage(message(PAYLOAD, Field.newBuilder().addLengthDelimited(payload)));
    }

    @Override
    public void onHalfClose() {
      if (type == MethodType.CLIENT_STREAMING) {
        call.sendMessage(message(1, Field.newBuilder().addVarint(receivedBytes)));
      }
      call.close(Status.OK, trailers);
    }
  }

  @Override
  public void close() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
