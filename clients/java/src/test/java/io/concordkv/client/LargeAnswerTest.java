package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Metadata;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// Responses that exceed the default limits of the libraries.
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

  /// Has 40 values of 1 MiB.
  private static final class LargeValues extends KVGrpc.KVImplBase {
    final List<Long> limits = new CopyOnWriteArrayList<>();

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      limits.add(request.getLimit());
      var pair = KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
      long pairs = request.getLimit() == 0 ? 40 : Math.min(40, request.getLimit());
      observer.onNext(
          RangeResponse.newBuilder()
              .addAllKvs(Collections.nCopies((int) pairs, pair.build()))
              .build());
      observer.onCompleted();
    }
  }

  @Test
  void only_the_pages_of_a_scan_are_limited_to_32_mib() throws Exception {
    var values = new LargeValues();
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(values)
            .addService(new Health())
            .build()
            .start();
    try (var client =
        ConcordClient.open(
            ClientOptions.of("127.0.0.1:" + server.getPort())
                .withCallTimeout(Duration.ofMinutes(1)))) {
      assertThat(client.kv().scanPrefix("k").stream().count()).isEqualTo(16);
      assertThat(values.limits).containsExactly(64L, 32L, 16L);
      assertThat(client.kv().range(RangeRequest.getDefaultInstance()).getKvsCount()).isEqualTo(40);
    } finally {
      server.shutdownNow();
      server.awaitTermination();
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
