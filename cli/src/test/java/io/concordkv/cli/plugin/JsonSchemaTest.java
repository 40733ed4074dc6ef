package io.concordkv.cli.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugins.schema.JsonSchemaPlugin;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonSchemaTest {
  private static WriteValidator validator(String schema) {
    return new JsonSchemaPlugin().create(new PluginSettings(Map.of("schema", schema)));
  }

  private static String verdict(String schema, String value) throws Exception {
    return validator(schema)
        .validate(new byte[1], value.getBytes(StandardCharsets.UTF_8))
        .orElse("accepted");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          {"properties":{"a":{"minimum":1}}} ; {"a":0} ; /a: must have a minimum
          {"multipleOf":0.01} ; 19.99 ; accepted
          {"multipleOf":3} ; 1e999999999 ; too large
          {"type":"integer"} ; 1.0 ; accepted
          {"anyOf":[{"type":"string"},{"type":"null"}]} ; null ; accepted
          {"not":{"oneOf":[{"const":1},{"const":2}]}} ; 2 ; must not
          {"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false} ; {"a":1} ; accepted
          {"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false} ; {"b":1} ; unevaluated
          {"$schema":"http://json-schema.org/draft-07/schema#","items":[{"type":"null"}]} ; [1] ; null expected
          {"$schema":"http://json-schema.org/draft-04/schema#","required":["a"]} ; {} ; required
          {"$id":"urn:a","$defs":{"n":{"type":"null"}},"items":{"$ref":"#/$defs/n"}} ; [1] ; null expected
          {"pattern":"^\\\\u00e4[a-z(]{1,63}$"} ; "äb(" ; accepted
          {"pattern":"^(a+)+$"} ; "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!" ; does not match
          {"$ref":"#"} ; 1 ; too many steps
          false ; 1 ; false
          {} ; '' ; not JSON
          {} ; 1 2 ; not JSON
          {} ; {"a":1,"a":2} ; Duplicate
          """)
  void a_value_gets_its_verdict(String schema, String value, String expected) throws Exception {
    assertThat(verdict(schema, value)).contains(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          { ; not JSON at line 1
          {"type":"strng"} ; /type
          {"properties":{"a":{"$ref":"#/$defs/none"}}} ; none
          {"$schema":"urn:other"} ; not allowed
          {"$ref":"classpath:draft-07/schema"} ; not allowed
          {"properties":{"a":{"pattern":"(?=a)"}}} ; RE2
          {"pattern":"((a{1000}[)]){1000}){1000}"} ; too large
          """)
  void a_bad_schema_is_refused_at_once(String schema, String expected) {
    assertThatThrownBy(() -> validator(schema))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(expected);
  }

  @Test
  void a_schema_reads_no_file(@TempDir Path directory) throws IOException {
    var file = Files.writeString(directory.resolve("other.json"), "{}").toUri();
    assertThatThrownBy(() -> validator("{\"items\":{\"$ref\":\"" + file + "\"}}"))
        .hasMessageContaining("not allowed");
  }

  @ParameterizedTest
  @Tag("long")
  @CsvSource({"anyOf,false", "allOf,true"})
  void an_exponential_schema_ends(String keyword, String last) throws Exception {
    var levels =
        IntStream.range(0, 40)
            .mapToObj(i ->
                "'d%d':{'%s':[{'$ref':'#/$defs/d%3$d'},{'$ref':'#/$defs/d%3$d'}]},"
                    .formatted(i, keyword, i + 1))
            .collect(Collectors.joining());
    var schema = "{'$ref':'#/$defs/d0','$defs':{" + levels + "'d40':" + last + "}}";
    assertThat(verdict(schema.replace('\'', '"'), "1")).contains("too many steps");
  }

  @Test
  void copies_of_long_texts_count() throws Exception {
    var text = "a".repeat(30_000);
    assertThatThrownBy(() -> validator("{\"$id\":\"urn:" + text + "\"}"))
        .hasMessageContaining("1000 characters");
    var schema = "{\"anyOf\":[{\"items\":{\"not\":{\"title\":\"" + text + "\"}}}]}";
    assertThat(verdict(schema, "[" + "1,".repeat(3000) + "1]")).contains("too many steps");
  }

  @Test
  void a_long_text_reserves_less_than_many_items() {
    var text = ("\"" + "a".repeat(300_000) + "\"").getBytes(StandardCharsets.UTF_8);
    var items = ("[" + "{},".repeat(40_000) + "1]").getBytes(StandardCharsets.UTF_8);
    assertThat(validator("{}").memoryBytes(text)).isLessThan(5 << 20);
    assertThat(validator("{}").memoryBytes(items)).isGreaterThan(20 << 20);
  }

  @Test
  void a_value_has_limits() throws Exception {
    assertThat(verdict("{}", "[".repeat(100) + "]".repeat(100))).contains("too large");
    assertThat(verdict("{}", "[" + "1,".repeat(100_000) + "1]")).contains("too large");
    assertThat(validator("{}").validate(new byte[1], new byte[] {'"', -1, '"'})).isPresent();
  }
}
