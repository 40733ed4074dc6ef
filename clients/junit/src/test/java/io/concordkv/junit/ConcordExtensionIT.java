package io.concordkv.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ConcordTest
@Tag("smoke")
class ConcordExtensionIT {
  @BeforeEach
  void fill(ConcordClient client) {
    client.kv().put("before", "1");
  }

  @RepeatedTest(2)
  void each_test_has_its_own_keyspace(ConcordClient client, ClientOptions options) {
    assertThat(client.kv().get("before").orElseThrow().getVersion()).isEqualTo(1);
    try (var admin = ConcordClient.open(options.withKeyspace("default"))) {
      assertThat(admin.keyspaces().list())
          .extracting(each -> each.getName())
          .containsExactly("default", options.keyspace());
    }
  }

  @Test
  @ConcordTest(shards = 2)
  void a_test_may_ask_for_shards(ClientOptions options) {
    try (var admin = ConcordClient.open(options.withKeyspace("default"))) {
      assertThat(admin.keyspaces().describe(options.keyspace()).getShardsCount()).isEqualTo(2);
    }
  }

  @Test
  void a_missing_or_failing_command_is_explained() {
    assertThatThrownBy(() -> new TemporaryServer("no-such-concord"))
        .hasMessageContaining("-Dconcord.command");
    assertThatThrownBy(() -> new TemporaryServer("false")).hasMessageContaining("did not start");
  }
}
