package io.concordkv.cli.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Very large requests in a cluster of processes whose members have different limits.
@Tag("long")
final class LargeRequestIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final ByteString VALUE = ByteString.copyFrom(new byte[17_000_000]);

  private static ConcordClient client(TestCluster cluster, int index) {
    return ConcordClient.open(
        ClientOptions.of(List.of(cluster.endpoint(index)))
            .withDialTimeout(Duration.ofSeconds(1))
            .withCallTimeout(Duration.ofSeconds(30)));
  }

  /// Retries: on a busy machine, a request may exceed its timeout.
  private static boolean stored(ConcordClient client) {
    try {
      client.kv().put(KEY, VALUE);
      return true;
    } catch (ClientException late) {
      return false;
    }
  }

  @Test
  void a_member_with_a_high_limit_accepts_a_request_that_others_refuse() {
    try (var cluster = TestCluster.start("large-requests", 3)) {
      cluster.kill(0);
      cluster.settings(0, cluster.all(), "--max-request-bytes=1073741824");
      cluster.restart(0);
      cluster.server(0).awaitReady(TestCluster.READY);
      try (var high = client(cluster, 0);
          var usual = client(cluster, 1)) {
        assertThatExceptionOfType(ClientException.Rejected.class)
            .isThrownBy(() -> usual.kv().put(KEY, VALUE))
            .withMessageContaining("larger than max");
        Eventually.holds("it is stored", Duration.ofSeconds(60), () -> stored(high));
        assertThat(high.kv().get(KEY).orElseThrow().getValue()).isEqualTo(VALUE);
        assertThat(usual.kv().get(KEY).orElseThrow().getValue()).isEqualTo(VALUE);
        var most = ByteString.copyFrom(new byte[70 << 20]);
        assertThatExceptionOfType(ClientException.Rejected.class)
            .isThrownBy(() -> high.kv().put(KEY, most));
      }
      assertThat(cluster.server(0).output())
          .contains("--max-request-bytes is 1073741824, but requests above 67108864 bytes");
      for (int i = 0; i < cluster.size(); i++) {
        assertThat(cluster.server(i).alive()).isTrue();
      }
    }
  }
}
