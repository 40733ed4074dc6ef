package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.ResponseOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.Metadata;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

/// Answers that exceed the default limits of the libraries.
final class LargeAnswerTest {
  private static final int DEPTH = 256;
  private static final int HEADER_BYTES = 1 << 20;

  private static final class Keyspace extends KVGrpc.KVImplBase {
    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
      var txn = TxnResponse.newBuilder().setSucceeded(true);
      for (int i = 1; i < DEPTH; i++) {
        txn = TxnResponse.newBuilder().addResponses(ResponseOp.newBuilder().setResponseTxn(txn));
      }
      observer.onNext(txn.build());
      observer.onCompleted();
    }
  }

  private static final class Health extends HealthGrpc.HealthImplBase {
    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
      observer.onNext(HealthCheckResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }

  @Test
  void answers_may_be_deep_and_have_long_headers() throws Exception {
    var headers = new Metadata();
    headers.put(
        Metadata.Key.of("trace", Metadata.ASCII_STRING_MARSHALLER), "a".repeat(HEADER_BYTES));
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Keyspace())
            .addService(new Health())
            .intercept(MetadataUtils.newAttachMetadataServerInterceptor(headers))
            .build()
            .start();
    try (var client = ConcordClient.open("127.0.0.1:" + server.getPort())) {
      var answer = client.kv().txn(TxnRequest.getDefaultInstance());
      int depth = 1;
      for (; answer.getResponsesCount() > 0; depth++) {
        answer = answer.getResponses(0).getResponseTxn();
      }
      assertThat(depth).isEqualTo(DEPTH);
    } finally {
      server.shutdownNow();
      server.awaitTermination();
    }
  }
}
