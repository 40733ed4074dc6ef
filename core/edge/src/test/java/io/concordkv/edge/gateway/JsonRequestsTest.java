package io.concordkv.edge.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.FloatValue;
import com.google.protobuf.Message;
import com.google.protobuf.StringValue;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  private static String error(Descriptor type, String json) {
    return String.valueOf(
        catchThrowableOfType(JsonException.class, () -> parse(type, json)).getMessage());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {                       | unexpected EOF
          {'key':'YQ              | unexpected EOF
          {'key':'YQ==',          | unexpected EOF
          {'other':[{'a':1        | unexpected EOF
          {'keys_only':tr         | unexpected EOF
          {'key':'YQ==',}         | invalid character '}' looking for beginning of object key string
          nonsense                | invalid character 'o' (line 1:2)
          {'keys_only':True}      | invalid character 'T' (line 1:14)
          {'other':'é' 'limit':1} | invalid character '"' (line 1:14)
          {'other':[1}            | invalid character '}' (line 1:12)
          {'other':'\\x'}         | invalid character 'x' (line 1:12)
          {/**/}                  | invalid character '/' (line 1:2)
          \uFEFF{}                | invalid character '\\xef' (line 1:1)
          {'limit':{}}            | proto: (line 1:10): invalid value for int64 field limit: {
          {'sort_order':true}     | proto: (line 1:15): invalid value for enum field sortOrder: true
          { 'key' : 'a\\tb' }     | proto: (line 1:11): invalid value for bytes field key: "a\tb"
          """)
  void an_error_names_its_cause(String json, String error) {
    assertThat(error(RangeRequest.getDescriptor(), json)).isEqualTo(error);
  }

  @Test
  void positions_count_from_the_start_of_each_request() throws JsonException {
    var type = RangeRequest.getDescriptor();
    var requests = requests("{}{'limit':1}\n\n {\r\n  'limit':1,\n  'limit':2}");
    assertThat(requests.next(type)).isNotNull();
    assertThat(requests.next(type)).asString().contains("limit: 1");
    assertThatThrownBy(() -> requests.next(type)).hasMessageContaining("(line 3:3): duplicate");
  }

  @Test
  void strings_are_valid_unicode() throws Exception {
    var type = StringValue.getDescriptor();
    var read = parse(type, "{'v\\u0061lue':'é😀\\ud83d\\ude00\\n'}");
    assertThat(StringValue.parseFrom(read.toByteString()).getValue()).isEqualTo("é😀😀\n");
    assertThat(error(type, "{'value':'\\ud83d'}")).contains("invalid value for string field");
    var latin = "{\"value\":\"café\"}".getBytes(StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> new JsonRequests(latin, RequestRules.LENIENT).next(type))
        .hasMessageContaining("invalid value for string field");
    assertThat(error(type, "{'value':'a\nb'}")).contains("invalid character '\\x0a'");
  }

  @Test
  void depth_and_the_lengths_of_names_and_numbers_have_limits() throws JsonException {
    var type = TxnRequest.getDescriptor();
    assertThat(parse(type, "{'a':" + "[".repeat(9_999) + "]".repeat(9_999) + "}")).isNotNull();
    assertThat(error(type, "{'a':" + "[".repeat(10_000))).contains("at most 10000 levels");
    assertThat(error(type, "{'success':[{'request_txn':".repeat(300))).contains("recursion depth");
    assertThat(error(type, "{'" + "a".repeat(70_000) + "':1}")).contains("65536 bytes in a field");
    assertThat(error(type, "{'a':" + "1".repeat(1_001) + "}")).contains("1000 digits");
  }

  @Test
  void a_map_may_have_the_maximum_number_of_keys() throws JsonException {
    var entries =
        IntStream.range(0, JsonRequests.MAX_ELEMENTS)
            .mapToObj(i -> "'label_" + i + "':{}")
            .collect(Collectors.joining(","));
    var struct = parse(Struct.getDescriptor(), "{'fields':{" + entries + "}}");
    assertThat(struct.getRepeatedFieldCount(Struct.getDescriptor().findFieldByName("fields")))
        .isEqualTo(JsonRequests.MAX_ELEMENTS);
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
