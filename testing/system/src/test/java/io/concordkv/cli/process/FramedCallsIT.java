package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A client of etcd calls the first member, and only the second one has the keyspace.
final class FramedCallsIT {
  private static final String FRAMED = "concordkv_server_framed_calls_total ";

  @RegisterExtension static final TestCluster NODES = TestCluster.of("framed-calls", 2);

  private static ManagedChannel channel;

  @BeforeAll
  static void createKeyspace() {
    NODES.ok("node drain " + TestCluster.name(0));
    NODES.ok("keyspace create one --replicas=1");
    channel = NettyChannelBuilder.forTarget(NODES.address(0)).usePlaintext().build();
    Eventually.holds(
        "calls use frames",
        TestCluster.READY,
        () -> framesOf(() -> kv().put(put("first", "v").build())) == 1);
  }

  @AfterAll
  static void close() {
    channel.shutdownNow();
  }

  /// @param headers alternating names and values
  private static KVGrpc.KVBlockingStub kv(String... headers) {
    var all = new Metadata();
    all.put(key("concord-keyspace"), "one");
    for (int i = 0; i < headers.length; i += 2) {
      all.put(key(headers[i]), headers[i + 1]);
    }
    return KVGrpc.newBlockingStub(channel)
        .withDeadlineAfter(60, TimeUnit.SECONDS)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(all));
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest.Builder put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
  }

  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(bytes(key)).build();
  }

  private static long framesOf(Runnable calls) {
    long before = framed();
    calls.run();
    return framed() - before;
  }

  private static long framed() {
    try (var page = URI.create(NODES.url(0) + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(FRAMED))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(FRAMED.length())))
          .sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void small_calls_use_frames_and_a_large_value_is_read_over_grpc() {
    var create =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(bytes("a")).setVersion(0))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("a", "v")))
            .build();
    var delete = DeleteRangeRequest.newBuilder().setKey(bytes("a")).build();
    long frames =
        framesOf(() -> {
          assertThat(kv().txn(create).getSucceeded()).isTrue();
          assertThat(kv().range(get("a")).getKvs(0).getValue()).isEqualTo(bytes("v"));
          assertThat(kv().deleteRange(delete).getDeleted()).isEqualTo(1);
        });
    assertThat(frames).isEqualTo(3);

    var large = "x".repeat(1 << 20);
    frames =
        framesOf(() -> {
          kv().put(put("large", large).build());
          assertThat(kv().range(get("large")).getKvs(0).getValue().size()).isEqualTo(1 << 20);
          assertThat(kv().range(get("a")).getCount()).isZero();
        });
    assertThat(frames).isZero();
  }

  @Test
  void calls_with_large_headers_and_writes_that_return_values_use_grpc() {
    var read = RequestOp.newBuilder().setRequestRange(get("b"));
    var previous = put("b", "v").setPrevKv(true).build();
    var delete = DeleteRangeRequest.newBuilder().setKey(bytes("b")).setPrevKv(true).build();
    long frames =
        framesOf(() -> {
          kv("padding", "x".repeat(20_000)).put(put("b", "v").build());
          assertThat(kv().put(previous).getPrevKv().getVersion()).isEqualTo(1);
          kv().txn(TxnRequest.newBuilder().addFailure(read).build());
          assertThat(kv().deleteRange(delete).getPrevKvsCount()).isEqualTo(1);
        });
    assertThat(frames).isZero();
  }

  @Test
  void headers_errors_and_trailers_arrive() {
    var headers = new AtomicReference<Metadata>();
    var trailers = new AtomicReference<Metadata>();
    var keyed =
        kv("idempotency-key", "order-1")
            .withInterceptors(MetadataUtils.newCaptureMetadataInterceptor(headers, trailers));
    long frames =
        framesOf(() -> {
          long revision = keyed.put(put("c", "v").build()).getHeader().getRevision();
          assertThat(Objects.requireNonNull(headers.get()).get(key("concord-history")))
              .isNotEmpty();
          assertThat(keyed.put(put("c", "v").build()).getHeader().getRevision())
              .isEqualTo(revision);
          assertThatThrownBy(() -> keyed.put(put("c", "other").build()))
              .extracting(error -> Status.fromThrowable(error).getDescription())
              .asString()
              .contains("idempotency key");
          assertThat(Objects.requireNonNull(trailers.get()).get(key("concord-error")))
              .contains("IDEMPOTENCY");
        });
    assertThat(frames).isEqualTo(3);
  }
}
