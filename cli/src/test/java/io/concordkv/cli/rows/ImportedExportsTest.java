package io.concordkv.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.CommandRun;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `import --dry-run` with the exports of other programs. Files and results have `'` for `"`.
final class ImportedExportsTest {
  private static final String HEADER = "'header':{'cluster_id':14841639068965178418,'revision':9}";
  private static final String TEXT =
      "{'key':'aW1wL2E=','create_revision':2,'mod_revision':2,'version':1,'value':'aGVsbG8='}";
  private static final String EMPTY =
      "{'key':'aW1wL2I=','create_revision':3,'mod_revision':3,'version':1}";
  private static final String BINARY =
      "{'key':'aW1wL2M=','create_revision':5,'mod_revision':5,'version':1,'value':'/wD+'}";
  private static final String KVS = "[" + TEXT + "," + EMPTY + "," + BINARY + "]";
  private static final String DUMP = "{" + HEADER + ",'kvs':" + KVS + ",'count':3}";

  private static CommandRun run(String file, String... words) {
    return CommandRun.run(
        Map.of(),
        file.replace('\'', '"'),
        Stream.concat(Stream.of("import", "--dry-run", "-"), Stream.of(words)).toList());
  }

  private static List<String> pairs(CommandRun ran) {
    return ran.succeeded().replace('"', '\'').lines().toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        DUMP,
        "\ufeff{\r\n  'count': 3,\r\n  'kvs': " + KVS + ",\r\n  " + HEADER + "\r\n}\r\n",
        "[" + DUMP + "]",
        "# saved on Monday\n" + DUMP,
        "{" + HEADER + "}\n{" + HEADER + ",'kvs':[" + TEXT + "]}\n" + EMPTY + "\n" + BINARY,
        KVS,
        TEXT + "\n" + EMPTY + "\n" + BINARY,
        "key,mod_revision,value\naW1wL2E=,2.0,aGVsbG8=\naW1wL2I=,3,\naW1wL2M=,5,/wD+",
        "{'kvs':[\n{'key':'aW1wL2E=','value':'aGVsbG8='},\n{'key':'aW1wL2I=','value':''},\n{'key':'aW1wL2M=','value':'/wD+'}\n]}\n",
        "[\n\t{'key':'imp/a','flags':0,'value':'aGVsbG8='},{'key':'imp/b','flags':0,'value':''},{'key':'imp/c','flags':0,'value':'/wD+'}]",
        "[{'LockIndex':0,'Key':'imp/a','Flags':0,'Value':'aGVsbG8=','CreateIndex':1,'ModifyIndex':1},{'Key':'imp/b','Flags':0,'Value':null},{'Key':'imp/c','Flags':0,'Value':'/wD+'}]"
      })
  void the_exports_of_etcdctl_the_console_and_consul_are_decoded(String file) {
    var ran = run(file);
    assertThat(ran.out().replace('"', '\'').lines())
        .containsExactly(
            "{'key':'imp/a','value':'hello'}",
            "{'key':'imp/b','value':''}",
            "{'key':'imp/c','value_base64':'/wD+'}");
    assertThat(ran.exit()).isEqualTo(file.startsWith("#") ? 3 : 0);
    assertThat(ran.err()).contains("Decoding").doesNotContain("warning");
  }

  @Test
  void a_template_gets_the_decoded_fields() {
    assertThat(pairs(run(DUMP, "old/{key}", "--value=value")))
        .startsWith("{'key':'old/imp/a','value':'hello'}", "{'key':'old/imp/b','value':''}");
    assertThat(pairs(run(TEXT, "{key}")).getFirst()).contains("'imp/a'", "'value':'hello'");
    var binary = "{'kvs':[{'key':'/wD+','value':'/wD+'}]}";
    assertThat(pairs(run(binary, "{key}", "--value=value")))
        .isEqualTo(pairs(run(binary)))
        .containsExactly("{'key_base64':'/wD+','value_base64':'/wD+'}");
  }

  @Test
  void the_option_decides_what_is_decoded() {
    var row = "{'key':'aW1wL2E=','value':'aGVsbG8='}";
    assertThat(pairs(run(row, "--base64=all"))).containsExactly("{'key':'imp/a','value':'hello'}");
    assertThat(pairs(run(row, "--base64=values")))
        .containsExactly("{'key':'aW1wL2E=','value':'hello'}");
    assertThat(pairs(run(TEXT, "--base64=none"))).containsExactly(row);
  }

  @Test
  void an_export_with_two_readings_stops_before_the_first_row() {
    var ran = run("[{'key':'debug','flags':0,'value':'true'}]");
    assertThat(ran.exit()).isEqualTo(3);
    assertThat(ran.out()).isEmpty();
    assertThat(ran.err()).contains("--base64=values", "--base64=none");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'key':'app/name','mod_revision':2,'value':'shop'}\n{'key':'app/x','mod_revision':3,'value':'a b'}",
        "{'key':'app/name','flags':0,'value':'shop'}\n{'key':'app/x','flags':0,'value':'a b'}",
        "{'key':'app/name','value':'shop'}\n{'key':'app/x','value':'a b'}"
      })
  void rows_that_are_decoded_already_stay_unchanged(String file) {
    var ran = run(file);
    assertThat(pairs(ran))
        .containsExactly("{'key':'app/name','value':'shop'}", "{'key':'app/x','value':'a b'}");
    assertThat(ran.err()).doesNotContain("base64");
  }

  @Test
  void other_objects_with_such_fields_are_rows() {
    for (var row :
        List.of(
            "{'header':{'a':1}}",
            "{'count':3}",
            "{'kvs':[1],'id':2}",
            "{'key':'a','flags':3}",
            "{'key':'a','flags':3,'value':true}")) {
      assertThat(pairs(run(row, "{#}"))).containsExactly("{'key':'1','value':" + row + "}");
    }
  }

  @Test
  void an_export_without_values_erases_nothing_by_default() {
    var keys = "{'kvs':[" + EMPTY + "]}";
    var refused = run(keys);
    assertThat(refused.err()).contains("--keys-only", "--base64=all");
    assertThat(refused.out()).isEmpty();
    assertThat(pairs(run(keys, "--base64=all"))).containsExactly("{'key':'imp/b','value':''}");
  }

  @Test
  void a_damaged_export_fails() {
    var cut = run(DUMP.substring(0, DUMP.length() - 30));
    assertThat(cut.exit()).isEqualTo(3);
    assertThat(cut.out()).isEmpty();
    var edited = run(DUMP.replace("aW1wL2I=", "imp-b"));
    assertThat(edited.exit()).isEqualTo(3);
    assertThat(edited.out().lines()).hasSize(2);
    assertThat(edited.err()).contains("key is not base64");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name,n\na,1\nb,2\nTotal,3",
        "name,n\na,120\nb,45\nZusammen,165",
        "id;name;n\n1;a;1,25\n2;b;2,50\n3;;3,75\n\n",
        "name,n\na,0.33\nb,0.33\nc,0.33\nd,1.00",
        "name,n\na,'$1,200.50'\nb,$99.50\nc,'$1,300.00'",
        "name,n\na,10\nb,20\nSubtotal,30\nc,5\nd,7\nSubtotal,12\nAll,42",
        "name,n\na,120\nb,45\nc,165\nSource: shop,",
        "{'n':{'a':1.15}}\n{'n':{'a':0.2}}\n{'n':{'a':1.35}}"
      })
  void a_last_row_with_sums_stops_the_import(String file) {
    var ran = run(file, "{#}");
    assertThat(ran.err()).containsOnlyOnce("the sums of the other rows");
    assertThat(ran.out()).isEmpty();
    assertThat(pairs(run(file, "{#}", "--totals=keep")).size()).isGreaterThanOrEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "id,name\n1,a\n2,b\n3,c",
        "name,n\na,50\nb,50",
        "name,n\na,0\nb,0\nc,0\nd,0",
        "name,n\na,120\nb,45\nc,166",
        "name,n\na,120\nb,45\nc,165\nd,7"
      })
  void other_last_rows_are_data(String file) {
    assertThat(pairs(run(file, "{#}"))).hasSize((int) file.lines().count() - 1);
  }
}
