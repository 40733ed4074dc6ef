package io.concordkv.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import org.junit.jupiter.api.Test;

final class JsonRequestsTest {
  private static JsonRequests comparisons(int count) {
    var list = String.join(",", Collections.nCopies(count, "{}"));
    return new JsonRequests(("{\"compare\":[" + list + "]}").getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void base64_may_have_line_ends() throws JsonException {
    for (var text : new String[] {"Zm9vYg==\\n", "Zm9v\\r\\nYg", "Zm\\n9vYg=="}) {
      var request =
          new JsonRequests(("{\"key\":\"" + text + "\"}").getBytes(StandardCharsets.UTF_8));
      assertThat(request.next(RangeRequest.getDescriptor())).asString().contains("\"foob\"");
    }
  }

  /// Three characters of text may become an object of 100 bytes and more.
  @Test
  void a_request_with_too_many_elements_is_refused_before_they_fill_the_memory()
      throws JsonException {
    var type = TxnRequest.getDescriptor();
    assertThat(comparisons(100_000).next(type)).isNotNull();
    assertThatThrownBy(() -> comparisons(100_001).next(type))
        .isInstanceOf(JsonException.class)
        .hasMessageContaining("at most 100000 list elements");
  }
}
