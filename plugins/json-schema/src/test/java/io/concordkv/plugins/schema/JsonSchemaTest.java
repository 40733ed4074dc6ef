package io.concordkv.plugins.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugin.threads.PluginThreads;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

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
          {"requierd":["a"]} ; /requierd is no keyword
          {"properties":{"a":{"minimun":1}}} ; /properties/a/minimun
          {"anyOf":[true,{"items":{"Type":"string"}}]} ; /anyOf/1/items/Type
          {"$defs":{"a":{"nullable":true}}} ; /$defs/a/nullable
          {"name":{"type":"string"}} ; /name
          {"$schema":"http://json-schema.org/draft-04/schema#","const":1} ; /const
          {"$schema":"http://json-schema.org/draft-07/schema#","prefixItems":[{}]} ; /prefixItems
          {"format":"emial"} ; unknown format
          """)
  void a_keyword_without_effect_stops_a_new_validator_but_no_stored_one(
      String schema, String error) {
    var settings = new PluginSettings(Map.of("schema", schema, "check-formats", "true"));
    assertThatThrownBy(() -> new JsonSchemaPlugin().checkNew(settings)).hasMessageContaining(error);
    assertThat(new JsonSchemaPlugin().create(settings)).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "true",
        "{'x-unit':{'any':1},'properties':{'requierd':{'const':{'a':1},'default':{'b':2}}}}",
        "{'$id':'urn:a','$anchor':'a','$dynamicAnchor':'b','format':'email','if':{},'then':{},'else':{}}",
        "{'contains':{},'minContains':1,'maxContains':2,'dependentRequired':{'a':['b']},'$ref':'#/definitions/a','definitions':{'a':{}}}",
        "{'$schema':'http://json-schema.org/draft-04/schema#','id':'urn:a','minimum':1,'exclusiveMinimum':true,'maximum':3,'exclusiveMaximum':true,'items':[{}],'additionalItems':false,'dependencies':{'a':['b']}}",
        "{'$schema':'http://json-schema.org/draft-06/schema#','$id':'urn:a','const':1,'additionalItems':false}",
        "{'$schema':'http://json-schema.org/draft-07/schema','$id':'urn:a','$defs':{},'if':{},'then':{},'else':{},'additionalItems':false}",
        "{'$schema':'https://json-schema.org/draft/2019-09/schema','$recursiveAnchor':true,'additionalItems':false}",
        "{'$schema':'http://json-schema.org/schema#','items':[{}]}"
      })
  void the_keywords_of_each_draft_and_extensions_are_accepted(String schema) {
    var settings =
        new PluginSettings(Map.of("schema", schema.replace('\'', '"'), "check-formats", "true"));
    assertThatCode(() -> new JsonSchemaPlugin().checkNew(settings)).doesNotThrowAnyException();
  }

  /// Pairs with equal hash codes. A hash set needs minutes for 24,000 of them.
  private static String collidingPairs(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> "[" + i + "," + 31 * (count - i) + "]")
        .collect(Collectors.joining(",", "[", "]"));
  }

  @ParameterizedTest
  @CsvSource({
    "http://json-schema.org/draft-04/schema#",
    "http://json-schema.org/draft-07/schema#",
    "https://json-schema.org/draft/2020-12/schema"
  })
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void items_with_equal_hash_codes_cost_no_more_than_others(String draft) throws Exception {
    var start = "{\"$schema\":\"" + draft + "\",";
    assertThat(verdict(start + "\"uniqueItems\":true}", collidingPairs(24_000)))
        .isEqualTo("accepted");
    var listed = collidingPairs(4000);
    assertThat(verdict(start + "\"items\":{\"enum\":" + listed + "}}", listed))
        .isEqualTo("accepted");
  }

  @Test
  void the_comparison_of_values_ends_at_an_interrupt() {
    var value = StrictJson.parse("[[1]]");
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> CanonicalJson.of(value)).isInstanceOf(CancellationException.class);
    } finally {
      var _ = Thread.interrupted();
    }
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
          {"uniqueItems":true} ; [1,"1",true,"true",null,"null",[1],[[1]],[1,1],[11],{},[],["a","b"],["ab"]] ; accepted
          {"uniqueItems":true} ; [100,1.0e2] ; unique
          {"uniqueItems":true} ; [0,-0.0] ; unique
          {"uniqueItems":true} ; [{"a":1,"b":[2]},{"b":[2.0],"a":1}] ; unique
          {"uniqueItems":true} ; {"a":1,"b":1} ; accepted
          {"uniqueItems":false} ; [1,1] ; accepted
          {"enum":[1,"a",{"b":null,"c":2}]} ; {"c":2.0,"b":null} ; accepted
          {"enum":[1,"a",null]} ; "1" ; enumeration [1, "a", null]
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
          {"$schema":"http://json-schema.org/schema#","prefixItems":[{"type":"null"}]} ; [1] ; null expected
          {"$schema":"http://json-schema.org/schema#","minimum":1,"exclusiveMinimum":true} ; 1 ; minimum
          {"pattern":"((a{1000}[)]){1000}){1000}"} ; "a" ; does not match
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
          {"properties":{"a":{"pattern":"(a)\\\\1"}}} ; back references
          {"pattern":"(?i)a"} ; flags
          {"pattern":"(?=a)^?"} ; repeats nothing
          {"pattern":"(?=a"} ; Unclosed
          {"pattern":"a++"} ; repeats nothing
          """)
  void a_bad_schema_is_refused_at_once(String schema, String expected) {
    assertThatThrownBy(() -> validator(schema))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(expected);
  }

  private static String match(String pattern, String text) throws Exception {
    var json = JsonMapper.shared();
    return verdict(
        json.writeValueAsString(Map.of("pattern", pattern)), json.writeValueAsString(text));
  }

  /// A lookahead selects the other engine.
  private static void separates(String pattern, String valid, String invalid) throws Exception {
    for (var each : List.of(pattern, "(?=)" + pattern)) {
      assertThat(match(each, valid)).as(each).isEqualTo("accepted");
      assertThat(match(each, invalid)).as(each).contains("does not match");
    }
  }

  @Test
  void patterns_have_the_meaning_of_ecmascript() throws Exception {
    separates("^\\S+$", "a\u0085", "a\u00a0");
    separates("^[^\\S\\n][\\s-_]$", "\ufeff-", " A");
    separates("^.$", "😀", "\r");
    separates("^a$", "a", "a\n");
    separates("^[^]*[x]$", "\nx", "\n");
    separates("^[^]]$", "a", "]");
    separates("^[a&&[.]+\\.{x}$", "&[.{x}", "b.{x}");
    separates("^\\ud83d\\ude00\\u{1F600}\\cJ[\\b]\\0\\v$", "😀😀\n\b\0\13", "😀😀\n\b\0\n");
    separates("^(?<a_b>\\p{Letter})\\p{Script=Greek}$", "éπ", "éa");
    separates("^\\w+?(?<!_|-)$", "a_b", "a_");
    separates("^(?!^[-+.]*$)[+-]?0*\\d*\\.?\\d*$", "-1.50", "-.");
  }

  @Test
  void long_repetitions_work_on_the_threads_of_a_member() {
    new PluginThreads("test", 1)
        .call(
            Duration.ofMinutes(1),
            () -> {
              for (int most : List.of(1000, 1024, 65_535)) {
                separates("^.{1," + most + "}$", "a".repeat(most), "a".repeat(most + 1));
              }
              assertThat(match("^((a?){1000}){3}$", "aa")).isEqualTo("accepted");
              return true;
            })
        .join();
  }

  @Test
  void backtracking_has_limits() throws Exception {
    assertThat(match("(?=a)(a+)+$", "a".repeat(60) + "!")).contains("too many steps");
    assertThat(match("(|)".repeat(60) + "(?!)", "")).contains("too many steps");
    assertThat(match("(?=a)(a|bc)*$", "a".repeat(500_000))).contains("too many steps");
  }

  @Test
  void the_mismatches_of_finished_alternatives_do_not_count() throws Exception {
    var constants = IntStream.range(0, 250).mapToObj(i -> "{\"const\":" + i + "}").toList();
    var schema = "{\"anyOf\":[{\"items\":{\"oneOf\":" + constants + "}},{\"minItems\":102}]}";
    assertThat(verdict(schema, "[" + "249,".repeat(100) + "1]")).isEqualTo("accepted");
    assertThat(verdict(schema, "[" + "250,".repeat(101) + "1]")).isEqualTo("accepted");
    assertThat(verdict(schema, "[" + "249,".repeat(100) + "250]")).startsWith("/100: ");
  }

  @ParameterizedTest
  @CsvSource({"date,2024-02-29,2023-02-29", "email,a@example.com,a", "regex,a+,("})
  void formats_are_checked_on_request(String format, String valid, String invalid)
      throws Exception {
    var schema = "{\"format\":\"" + format + "\"}";
    var checking =
        new JsonSchemaPlugin()
            .create(new PluginSettings(Map.of("schema", schema, "check-formats", "true")));
    long retained = checking.retainedBytes();
    for (var text : List.of(valid, invalid, "a".repeat(5000))) {
      var value = "\"" + text + "\"";
      assertThat(verdict(schema, value)).isEqualTo("accepted");
      assertThat(checking.validate(new byte[1], value.getBytes(StandardCharsets.UTF_8)).isEmpty())
          .isEqualTo(text.equals(valid));
    }
    assertThat(checking.retainedBytes()).isEqualTo(retained);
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
    var schema =
        "{'$defs':{'n':{'not':{'title':'%s'}}},'anyOf':[%sfalse]}"
            .formatted(text, "{'$ref':'#/$defs/n'},".repeat(100));
    assertThat(verdict(schema.replace('\'', '"'), "1")).contains("too many steps");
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
