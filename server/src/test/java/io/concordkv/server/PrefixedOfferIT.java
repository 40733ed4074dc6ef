package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A client must not use the prefixed paths while a member of an older release may get its calls.
final class PrefixedOfferIT {
  private static final Metadata.Key<String> OFFER =
      Metadata.Key.of("concord-prefixed", Metadata.ASCII_STRING_MARSHALLER);

  private static boolean offers(LiveServer server) {
    var channel = TenantCalls.channelTo(server.port()).build();
    var headers = new AtomicReference<Metadata>();
    var trailers = new AtomicReference<Metadata>();
    try {
      var _ =
          HealthGrpc.newBlockingStub(channel)
              .withInterceptors(MetadataUtils.newCaptureMetadataInterceptor(headers, trailers))
              .check(HealthCheckRequest.getDefaultInstance());
      return Objects.requireNonNull(headers.get()).containsKey(OFFER);
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void a_member_offers_the_paths_after_the_finalization(@TempDir Path directory) {
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, same -> same)) {
      server.awaitFounding();

      assertThat(offers(server)).isTrue();
    }
  }

  @Test
  void a_member_withholds_the_paths_before_it(@TempDir Path directory) {
    try (var server = LiveServer.withoutQuorum(directory, same -> same)) {
      assertThat(offers(server)).isFalse();
    }
  }
}
