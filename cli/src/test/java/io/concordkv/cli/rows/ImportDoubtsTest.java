package io.concordkv.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.CommandRun;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Each doubt stops `import --dry-run` before its first row, and the named option decides. Files
/// and results have `'` for `"`, and `&` for a line end.
final class ImportDoubtsTest {
  private static CommandRun run(String file, String words) {
    var ran =
        CommandRun.run(
            Map.of(),
            file.replace('\'', '"').replace('&', '\n'),
            Stream.of(("import --dry-run - " + words).split(" +")).toList());
    assertThat(ran.err()).doesNotContain("warning");
    return ran;
  }

  private static void stops(CommandRun ran, String advice) {
    assertThat(ran.out()).isEmpty();
    assertThat(ran.exit()).isEqualTo(3);
    assertThat(ran.err()).contains(advice);
  }

  private static List<String> pairs(String file, String words) {
    return run(file, words).succeeded().replace('"', '\'').lines().toList();
  }

  /// The columns are the file, the template, the option, and the end of the last pair with it.
  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '`',
      textBlock =
          """
          {'key':'a','value':'1'}&{'key':'b','value':'2','leased':true} => `` => --leased=skip => 'a','value':'1'}
          {'key':'b','value':'2','leased':true} => `` => --leased=permanent => 'value':'2'}
          {'key':'b','value':'2','leased':true} => old/{key} --value=value => --leased=60s => 'ttl':60}
          key,value,ttl,lease&a,1,,&b,2,,7e1 => `` => --leased=60s => 'ttl':60,'lease':'7e1'}
          {'kvs':[{'key':'YQ==','value':'eA==','lease':7587}]} => `` => --leased=permanent => 'value':'x'}
          {'Key':'a','Flags':0,'Value':'eA==','Session':'adf4'} => `` => --leased=60s => 'lease':'adf4'}
          {'Key':'a','Flags':42,'Value':'eA=='} => `` => --value=value => 'value':'x'}
          {'kvs':[{'key':'YQ==','value':'eA=='}],'more':true} => `` => --partial => 'value':'x'}
          key,value,owner&a,1,&b,2,Ann => `` => --value=value => 'value':'2'}
          key,value,ttl&a,1,300 => `` => --value=value => 'value':'1'}
          {'key':'aW1wL2E=','value':'aGVsbG8='} => `` => --base64=all => 'imp/a','value':'hello'}
          key,value&aW1wL2E=,aGVsbG8= => `` => --base64=none => 'value':'aGVsbG8='}
          {'key':'imp/a','mod_revision':2,'value':'aGVsbG8='} => `` => --base64=values => 'hello'}
          {'key':'aW1wL2E=','mod_revision':2,'value':'hello'} => `` => --base64=none => 'hello'}
          id,n&1,5&2,6&1,7 => {id} => --last-wins => {'id':1,'n':7}}
          size,10&S,5&M,7 => {#} => --header-line=1 => {'size':'M','10':7}}
          n,title&1,'5 nail&2,Up&3,pipe 12' => {n} => --quotes=false => 'title':'pipe 12\\''}}
          n;title&1;'5 nail&3;pipe 12' => {n} => --quotes=true => nail\\n3;pipe 12'}}
          n,a,b&1,x,y&2,'5 nail,y&3,x,12' => {n} => --quotes=false => 'b':'12\\''}}
          id,born&1,25/03/55 => {id} --date-order=dmy => --first-year=1930 => '1955-03-25'}}
          id,due&1,15-Mar-55 => {id} => --first-year=2000 => '2055-03-15'}}
          id,day&1,25/03/26 => {id} => --date-order=dmy => '2026-03-25'}}
          id,day&1,2/3/2026 => {id} => --date-order=mdy => '2026-02-03'}}
          id,day&1,2/3/2026 => {id} => --text=day => '2/3/2026'}}
          id;tags&1;5&2;3,7 => {id} => --text=tags => '3,7'}}
          id,zip&1,10115&2,75001&3,SW1A => {id} => --text=zip => 'zip':'SW1A'}}
          id;n&1;3,7 => {id} => --decimal=comma => 'n':3.7}}
          id;n&1;1.234 => {id} => --decimal=point => 'n':1.234}}
          name,n&a,1&b,2&Total,3 => {name} => --totals=skip => {'name':'b','n':2}}
          id,n&1,5&2,6&Total,11 => {id} => --totals=skip => {'id':2,'n':6}}
          name,n&a,120&b,45&c,165 => {name} => --totals=keep => {'name':'c','n':165}}
          name,n&Total,165&a,120&b,45 => {name} => --totals=skip => {'name':'b','n':45}}
          name,n&World,165&a,120&b,45 => {name} => --totals=keep => {'name':'b','n':45}}
          - id: 1&  name: Ann => {#} => --format=csv => 'name: Ann'}}
          """)
  void a_doubt_stops_the_import_and_names_the_option_that_decides(
      String file, String template, String option, String end) {
    stops(run(file, template), option);
    assertThat(pairs(file, template + " " + option).getLast()).endsWith(end);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1,Heat&2,Up",
        "1,Heat",
        "ann,Paris&bob,Rome&cid,Oslo",
        "Ann,Paris&Bob,Rome",
        "Report,Staff&name,city&Ann,Rome&Bob,Oslo",
        "Heat,1995&Up,2009",
        "Ann,2000&Bob,1500",
        "Ann,2026-01-31&Bob,2026-02-01",
        "Ann,ann@example.org&Bob,bob@example.org",
        "user1,ann&user2,bob",
        "web,10.0.0.1&db,10.0.0.2",
        "ab-12,nail&cd-7,pipe",
        "/etc/hosts,root&/var/log,adm",
        "ann,09:30&bob,11:00",
        "Ann,Rome&Bob,Oslo&Eve,Rome"
      })
  void a_first_row_that_may_be_data_is_not_lost(String file) {
    stops(run(file, "{#}"), "--columns");
    assertThat(pairs(file, "{#} --columns=a,b")).hasSameSizeAs(file.split("&", -1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "- id: 1&  name: Ann&- id: 2&  name: Bob",
        "# shops&---&shops:&  - {id: 1, name: Ann}&  - {id: 2, name: Bob}",
        "name: Ann, Bob&city: Rome, Oslo",
        "- Ann&- Bob",
        "```yaml&- id: 1&  name: Ann&```",
        "// saved&[&  {'id':1}&]",
        "```json&[{'id':1}]&```",
        "<?xml version='1.0'?>&<rows>&<row id='1'/>&</rows>",
        "[server]&port = 80&host = a",
        "DB_HOST=a&DB_PORT=80",
        "[[1,2],&[3,4]]",
        "['a','b']"
      })
  void another_format_is_not_read_as_csv(String file) {
    stops(run(file, "{#}"), "CSV, JSON Lines, a JSON array of objects or GeoJSON");
  }

  /// The columns are the file, and the end of its last pair.
  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '`',
      textBlock =
          """
          region,2025,2026&N,1,2&S,3,5 => '2026':5}}
          country,2020&Peru,33&Chile,19 => '2020':19}}
          place,2026-01-01&N,1&S,3 => '2026-01-01':3}}
          id,address&1,'Main St, 5&Rome' => 5\\nRome'}}
          id,note&1,'Dear Ann&thanks, Bob' => thanks, Bob'}}
          id;rating&1;3,7&2;4,2 => 4.2}}
          id;height;price&1;1,7;12,50 => 'height':1.7,'price':12.50}}
          id,tags&1,'1,2'&2,'1,2,3'&3,'4,5' => '4,5'}}
          id,day&1,1/31/26&2,10/11/26 => '2026-10-11'}}
          id,day&1,5-Jan-28&2,1-Mar-85 => '1985-03-01'}}
          id,share&1,5%&2,7% => '7%'}}
          name,n&a,10&b,20&c,30 => 'n':30}}
          name,n&a,1.25&b,2.50&c,3.75 => 'n':3.75}}
          name,n,m&a,20,1&b,30,1&c,50,1 => 'n':50,'m':1}}
          Report: March&&id,name&1,Ann&2,Bob => 'Bob'}}
          animal,sound&cat,meow&dog,woof => 'woof'}}
          q1,q2&a1,b2&a3,b1 => 'b1'}}
          name,n&a,375&b,250&c,125 => 'n':125}}
          name,share&a,50&b,30.5&c,15&d,4.5 => 4.5}}
          name,n&a,30&b,20&c,10 => 'n':10}}
          name,n&Total,500&Shell,120&BP,45 => 'n':45}}
          sep=;&a;b&x;y => 'y'}}
          """)
  void an_ordinary_file_needs_no_option(String file, String end) {
    assertThat(String.join("", pairs(file, "{#}"))).endsWith(end);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'key':'token/a','value':'aGVsbG8='}",
        "{'key':'name','value':'shop'}",
        "{'key':'a','value':'120'}&{'key':'b','value':'45'}&{'key':'total','value':'165'}",
        "{'key':'a','value':'x','leased':true,'ttl':57,'lease':'694d77aa9e38260f'}"
      })
  void an_export_needs_no_option(String file) {
    assertThat(pairs(file, "")).containsExactly(file.split("&", -1));
  }

  @Test
  void a_blank_cell_is_no_lease() {
    assertThat(pairs("key,value,ttl,lease&a,1, , ", "")).containsExactly("{'key':'a','value':'1'}");
  }

  @Test
  void a_key_gets_no_object_or_array() {
    var mongo = "{'_id':'a'}&{'_id':{'$oid':'65a1'}}";
    stops(run(mongo, "u/{_id}"), "_id.$oid");
    stops(run("{'id':[1,2]}", "u/{id}"), "another field");
    assertThat(pairs("{'_id':{'$oid':'65a1'}}", "u/{_id.$oid}").getFirst()).contains("'u/65a1'");
  }

  @Test
  void an_option_names_further_missing_values() {
    var file = "n,job&1,?&?,cook&3,cook&4,cook";
    assertThat(run(file, "{#}").err()).contains("--missing='?'");
    assertThat(pairs(file, "{#} --missing=?,."))
        .startsWith("{'key':'1','value':{'n':1}}", "{'key':'2','value':{'job':'cook'}}");
    stops(run("{'n':'?'}", "{#} --missing=?"), "only to CSV");
  }

  @Test
  void subtotals_are_not_stored_in_place_of_a_skipped_total() {
    var file = "name,n&a,10&b,20&Subtotal,30&c,5&d,7&Subtotal,12&All,42";
    stops(run(file, "{#} --totals=skip"), "Remove the subtotals");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name,n&Total,165&a,120&b,45",
        "name,n&All,165&a,120&b,45",
        "id,n&Total,11&1,5&2,6",
        "name,n&Total,500&a,120&b,45&Sum,665",
        "{'n':165}&{'id':'a','n':120}&{'id':'b','n':45}"
      })
  void one_totals_row_is_skipped_at_either_end(String file) {
    stops(run(file, "{#}"), "--totals=skip");
    var rows = file.split("&", -1).length - (file.startsWith("{") ? 0 : 1);
    assertThat(pairs(file, "{#} --totals=skip"))
        .hasSize(rows - 1)
        .noneMatch(pair -> pair.matches(".*(165|11|665)}}"));
  }

  @Test
  void subtotals_below_a_total_stop_the_import() {
    var file = "name,n&All,421&North,300&a,100&b,200&South,121&c,50&d,71";
    stops(run(file, "{#} --totals=skip"), "Remove the subtotals");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--separator=;",
        "--quotes=true",
        "--short-rows",
        "--header-line=1",
        "--columns=a",
        "--text=a",
        "--number=a",
        "--missing=x",
        "--decimal=comma",
        "--date-order=dmy",
        "--first-year=1930",
        "--time-zone=Europe/Paris",
        "--utc-offsets"
      })
  void an_option_for_csv_is_refused_for_json(String option) {
    for (var file :
        List.of(
            "{'a':'2026-01-01 10:00'}",
            "[{'a':1}]",
            "{'type':'FeatureCollection','features':[{'type':'Feature'}]}",
            "{'kvs':[{'key':'YQ==','value':'eA=='}]}")) {
      stops(run(file, "{#} " + option), option.split("=", -1)[0] + " applies only to CSV");
    }
  }

  @Test
  void an_option_for_exports_is_refused_where_it_cannot_apply() {
    stops(run("id,n&1,5", "{id} --partial"), "--partial applies only to JSON");
    var leased = run("{'key':'a','value':'x','leased':true}", "{key} --leased=skip");
    assertThat(leased.out()).isEmpty();
    assertThat(leased.err()).contains("--leased applies only", "--value=value");
  }

  @Test
  void a_wrong_ttl_makes_no_key_permanent() {
    stops(run("{'key':'a','value':'x','ttl':0,'lease':'1'}", ""), "the ttl 0 is not");
    assertThat(run("key,value&a,x", "--leased=0s").err()).contains("must be positive");
  }
}
