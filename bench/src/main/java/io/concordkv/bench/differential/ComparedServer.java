package io.concordkv.bench.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.transport.LoopbackPorts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// A single node of one binary with an empty data directory.
final class ComparedServer implements AutoCloseable {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final int DEADLINE_SECONDS = 3;
  private static final Duration START = Duration.ofMinutes(1);
  private static final int MAX_MESSAGE_BYTES = 64 << 20;

  private final ChildProcess process;
  private final ManagedChannel channel;
  private final Map<String, String> tokens = new HashMap<>();

  private ComparedServer(ChildProcess process, ManagedChannel channel) {
    this.process = process;
    this.channel = channel;
  }

  static ComparedServer start(Path binary, Path directory) {
    try {
      Files.createDirectories(directory);
      int client = LoopbackPorts.free(1).getFirst();
      int peer = LoopbackPorts.free(1).getFirst();
      var command =
          List.of(
              binary.toString(),
              "--data-dir=" + directory.resolve("data"),
              "--listen-client-urls=http://127.0.0.1:" + client,
              "--advertise-client-urls=http://127.0.0.1:" + client,
              "--listen-peer-urls=http://127.0.0.1:" + peer,
              "--initial-advertise-peer-urls=http://127.0.0.1:" + peer,
              "--initial-cluster=default=http://127.0.0.1:" + peer,
              // Saves time; the responses are the same.
              "--bcrypt-cost=4");
      var process = new ChildProcess(command, directory.resolve("log"));
      try {
        process.awaitPort(client, START);
      } catch (IllegalStateException e) {
        process.kill();
        throw e;
      }
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), client);
      var channel =
          NettyChannelBuilder.forAddress(address)
              .usePlaintext()
              .maxInboundMessageSize(MAX_MESSAGE_BYTES)
              .build();
      return new ComparedServer(process, channel);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + binary, e);
    }
  }

  /// Obtains a token that later requests of `user` carry.
  void login(String user, String password) {
    var request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    try {
      tokens.put(user, AuthGrpc.newBlockingStub(channel).authenticate(request).getToken());
    } catch (StatusRuntimeException refused) {
      tokens.remove(user);
    }
  }

  /// Reads a stream up to its end. Of a watch or a keep-alive, reads the first response only.
  ComparedAnswer ask(GeneratedRequest request) {
    var method = request.method().descriptor();
    var call =
        MethodDescriptor.<byte[], byte[]>newBuilder()
            .setFullMethodName(method.getService().getFullName() + "/" + method.getName())
            .setType(method.isClientStreaming() ? MethodType.BIDI_STREAMING : type(request))
            .setRequestMarshaller(Raw.INSTANCE)
            .setResponseMarshaller(Raw.INSTANCE)
            .build();
    var options = CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    var message = request.message().toByteArray();
    var answers = new ArrayList<DynamicMessage>();
    try {
      if (method.isClientStreaming()) {
        try (var stream = new FirstAnswer(channel(request.user()), call, options)) {
          answers.add(parse(request, stream.ask(message)));
        }
      } else if (method.isServerStreaming()) {
        var stream =
            ClientCalls.blockingServerStreamingCall(
                channel(request.user()), call, options, message);
        while (stream.hasNext()) {
          answers.add(parse(request, stream.next()));
        }
      } else {
        answers.add(
            parse(
                request,
                ClientCalls.blockingUnaryCall(channel(request.user()), call, options, message)));
      }
      return ComparedAnswer.of(request, answers);
    } catch (StatusRuntimeException e) {
      return ComparedAnswer.error(e.getStatus());
    }
  }

  private static MethodType type(GeneratedRequest request) {
    return request.method().descriptor().isServerStreaming()
        ? MethodType.SERVER_STREAMING
        : MethodType.UNARY;
  }

  private static DynamicMessage parse(GeneratedRequest request, byte[] answer) {
    try {
      return DynamicMessage.parseFrom(
          request.method().descriptor().getOutputType(), ByteString.copyFrom(answer));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the answer is not a valid message", e);
    }
  }

  private Channel channel(String user) {
    if (user.isEmpty()) {
      return channel;
    }
    var headers = new Metadata();
    headers.put(TOKEN, tokens.getOrDefault(user, "invalid"));
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public void close() {
    channel.shutdownNow();
    process.kill();
  }

  /// Messages as bytes.
  private enum Raw implements MethodDescriptor.Marshaller<byte[]> {
    INSTANCE;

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
}
