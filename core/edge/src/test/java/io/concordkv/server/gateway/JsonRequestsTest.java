package io.concordkv.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.FloatValue;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class JsonRequestsTest {
  private static JsonRequests comparisons(int count) {
    var list = String.join(",", Collections.nCopies(count, "{}"));
    return requests("{'compare':[" + list + "]}");
  }

  @Test
  void base64_may_have_line_ends() throws JsonException {
    for (var text : new String[] {"Zm9vYg==\\n", "Zm9v\\r\\nYg", "Zm\\n9vYg=="}) {
      var request = requests("{'key':'" + text + "'}");
      assertThat(request.next(RangeRequest.getDescriptor())).asString().contains("\"foob\"");
    }
  }

  private static JsonRequests requests(String json) {
    var text = json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    return new JsonRequests(text, RequestRules.LENIENT);
  }

  private static Message parse(Descriptor type, String json) throws JsonException {
    return Objects.requireNonNull(requests(json).next(type));
  }

  @Test
  void maps_and_fractions_are_read() throws Exception {
    var struct =
        parse(
            Struct.getDescriptor(),
            "{'fields':{'a':{'number_value':-1.5e2}, 'b':{'numberValue':'NaN'}}}");
    var fields = Struct.parseFrom(struct.toByteString()).getFieldsMap();
    assertThat(fields).containsOnlyKeys("a", "b");
    assertThat(fields.values())
        .extracting(Value::getNumberValue)
        .containsExactly(-150.0, Double.NaN);
    assertThatThrownBy(() -> parse(Struct.getDescriptor(), "{'fields':{'a':{},'a':{}}}"))
        .hasMessageContaining("duplicate map key");
    assertThatThrownBy(() -> parse(FloatValue.getDescriptor(), "{'value':1e39}"))
        .hasMessageContaining("invalid value for float field");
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
