package io.concordkv.edge.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.grpc.Channel;
import io.grpc.HandlerRegistry;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Chains of nodes that pass calls on. The id of a node is its place in the order of their starts.
final class RequestProxyIT {
  private final List<Server> nodes = new CopyOnWriteArrayList<>();
  private final NodeChannels channels =
      new NodeChannels(
          node -> NetworkUrl.parse("http://127.0.0.1:" + nodes.get((int) node).getPort()),
          url -> NettyChannelBuilder.forAddress(url.host(), url.port()).usePlaintext().build());
  private final RequestProxy proxy =
      new RequestProxy(channels, MemoryBudget.unlimited(), (_, _) -> {}, (service, _) -> service);

  /// Responses with the length of the key.
  private static final class Replica extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answers) {
      answers.onNext(RangeResponse.newBuilder().setCount(request.getKey().size()).build());
      answers.onCompleted();
    }
  }

  @AfterEach
  void stop() {
    channels.close();
    nodes.forEach(Server::shutdownNow);
  }

  private static NettyServerBuilder server() {
    return NettyServerBuilder.forAddress(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  private void startPassingTo(long next) throws IOException {
    var range = KVGrpc.getRangeMethod().toBuilder().setSchemaDescriptor(EtcdMethods.RANGE).build();
    var service =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(range, (_, _) -> new ServerCall.Listener<>() {})
            .build();
    var methods = proxy.methods(List.of(service), "team", List.of(next), true);
    var registry =
        new HandlerRegistry() {
          @Override
          public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
              String method, @Nullable String authority) {
            return methods.find(method);
          }
        };
    nodes.add(server().fallbackHandlerRegistry(registry).build().start());
  }

  private RangeResponse readAtFirstNode() {
    Channel first = Objects.requireNonNull(channels.to(List.of(0L)));
    return KVGrpc.newBlockingStub(first)
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build());
  }

  @Test
  void a_call_passes_two_nodes_without_a_replica() throws IOException {
    startPassingTo(1);
    startPassingTo(2);
    nodes.add(server().addService(new Replica()).build().start());

    assertThat(readAtFirstNode().getCount()).isEqualTo(3);
    assertThat(proxy.calls()).isEqualTo(2);
  }

  @Test
  void two_nodes_that_expect_the_replica_at_each_other_refuse_the_call() throws IOException {
    startPassingTo(1);
    startPassingTo(0);

    assertThatThrownBy(this::readAtFirstNode)
        .hasMessage(ErrorStatuses.of(ErrorCode.NO_REPLICA_HERE).asException().getMessage());
    assertThat(proxy.calls()).isEqualTo(2);
  }
}
