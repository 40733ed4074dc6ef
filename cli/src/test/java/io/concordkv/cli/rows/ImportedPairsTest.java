package io.concordkv.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.CommandRun;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The pairs and reports of `import --dry-run`. Files and results have `'` for `"`.
final class ImportedPairsTest {
  private static CommandRun run(String file, String... words) {
    return CommandRun.run(
        Map.of(),
        file.replace('\'', '"'),
        Stream.concat(Stream.of("import", "--dry-run", "-"), Stream.of(words)).toList());
  }

  private static List<String> pairs(String file, String... words) {
    return run(file, words)
        .succeeded()
        .lines()
        .map(LiteralJson::parse)
        .map(pair ->
            (RowFields.require(pair, "key") + " " + RowFields.require(pair, "value"))
                .replace('"', '\''))
        .toList();
  }

  private static void stops(String file, String option) {
    var ran = run(file, "{#}");
    assertThat(ran.out()).as(file).isEmpty();
    assertThat(ran.exit()).as(file).isEqualTo(3);
    assertThat(ran.err()).as(file).contains(option);
  }

  /// @param expected the first cell as it is stored, or `?` if the import stops
  private static void readsFirstCell(String file, String expected) {
    if (expected.equals("?")) {
      stops(file, "--text=a");
    } else {
      assertThat(pairs(file, "{#}").getFirst()).as(file).startsWith("1 {'a':" + expected + ",'b'");
    }
  }

  @Test
  void keys_have_the_typed_cell_and_numbers_their_digits() {
    assertThat(
            pairs(
                "ip,w,v,m,code,tel\n192.168.100.101,1.250,'3.10',2025.10,001.0,+34 612 345 678",
                "{m}/{code}"))
        .containsExactly(
            "2025.10/001.0 {'ip':'192.168.100.101','w':1.250,'v':'3.10','m':2025.10,'code':'001.0','tel':'+34 612 345 678'}");
    assertThat(pairs("a;b;p.c\n31.01.2026;TRUE;1.234,50", "{a}/{b}/{p.c}"))
        .containsExactly("31.01.2026/TRUE/1.234,50 {'a':'2026-01-31','b':true,'p':{'c':1234.50}}");
    assertThat(pairs("'a','b'\n'1.50',' x '", "{a}")).containsExactly("1.50 {'a':1.50,'b':' x '}");
    var json =
        "{'a':1e3,'b':[-0,-0.0,0.00000010,1E400,123456789012345678901234567890],'c':3.0,'d':null}";
    for (var file : List.of(json, "[" + json + "]")) {
      assertThat(pairs(file, "{a}/{c}")).containsExactly("1e3/3.0 " + json);
    }
    stops("{'a':'\\ud83d'}", "surrogate");
    stops("{'a':1e99999999999}", "line 1");
    stops("{'a':1} {'a':2}", "line 1");
    stops("a,b\n'x' y,1", "quote");
  }

  @Test
  void no_column_decides_the_decimal_mark_of_another() {
    for (var other : List.of("x", "0.5", "'0,05'", "25/02/2026", "02/25/2026")) {
      for (var each :
          List.of(
              ", '80,443'&'22,443' -> ?",
              ", '80,443'&443 -> ?",
              ", '80,443,993'&'22,443' -> ?",
              ", '1,2' -> ?",
              ", '1,250'&900 -> 1250",
              ", '52,000' -> 52000",
              ", '1,250.50' -> 1250.50",
              ", 1.250 -> 1.250",
              ", 2/3/2026 -> ?",
              ", 1 250&12 000&900 -> 1250",
              ", 612 345 678&112 -> '612 345 678'",
              ", 1.250&12.000&900 -> ?",
              "; 1.250&900 -> 1250",
              "; 1.125&900 -> ?",
              "; 1.250&2 -> ?",
              "; 1,250 -> ?",
              "; 1.234.567&2.345&12 -> 1234567",
              "\t 1.250 -> ?")) {
        var parts = each.substring(2).split(" -> ", -1);
        var end = each.charAt(0) + other + "\n";
        var file = "a" + each.charAt(0) + "b\n" + parts[0].replace("&", end) + end;
        readsFirstCell(file, parts[1]);
      }
    }
  }

  @Test
  void cells_that_may_be_lists_are_not_read_as_fractions() {
    for (var each :
        List.of(
            "\t 2,2&2&0 -> ?",
            "; 2,2&2&0 -> ?",
            "| 1,2&3&4,7 -> ?",
            "; 80,443&22&8080,8443 -> '80,443'",
            "; 1,1024&22 -> ?",
            "; 2019,2020&2021,2022 -> '2019,2020'",
            "; 1,2&3,4&1,2,3 -> '1,2'",
            "; 1,2&3,4&1, 2 -> '1,2'",
            "; 4,5 -> 4.5",
            "; 38,40&42&44,46 -> ?",
            "\t 12,99&5&10&20 -> 12.99",
            "\t 22,80&21 -> ?",
            "; 02/03/2026&31.01.2026 -> ?",
            "; 4,5&3&4,2&5&4 -> 4.5",
            "; 7,5&8&4&8 -> 7.5",
            "; 4,99&12&15&20 -> 4.99",
            "; 2,2&3,4&2 -> 2.2",
            "; 1,125&0,75&2 -> 1.125",
            "; 52,52&13,405&48,8566 -> 52.52",
            "; 2,2&2&0&1,05 -> 2.2",
            "\t 12,50&3,99 -> 12.50",
            "\t 12,4&11,8&13,1&13 -> 12.4")) {
      var parts = each.substring(2).split(" -> ", -1);
      var end = each.charAt(0) + "x\n";
      var file = "a" + each.charAt(0) + "b\n" + parts[0].replace("&", end) + end;
      readsFirstCell(file, parts[1]);
    }
    var ports = "a;b\n80,443;x\n22;y\n8080,443;z";
    stops(ports, "--decimal=comma");
    assertThat(pairs(ports, "{#}", "--decimal=comma")).startsWith("1 {'a':80.443,'b':'x'}");
    assertThat(pairs(ports, "{#}", "--number=a")).startsWith("1 {'a':80.443,'b':'x'}");
  }

  @Test
  void a_fraction_that_could_be_a_list_names_the_option_for_lists() {
    var file = "a;b\n1,2;x\n3;y";
    stops(file, "--text=a");
    assertThat(pairs(file, "{#}", "--text=a")).startsWith("1 {'a':'1,2','b':'x'}");
    assertThat(pairs(file, "{#}", "--decimal=comma")).startsWith("1 {'a':1.2,'b':'x'}");
    assertThat(pairs(file, "{#}", "--number=a")).startsWith("1 {'a':1.2,'b':'x'}");
    assertThat(pairs(file + "\n1,05;z", "{#}")).startsWith("1 {'a':1.2,'b':'x'}");
  }

  @Test
  void one_cell_that_may_be_a_period_stops_the_import() {
    for (var last :
        List.of(
            " 14:00-16:00",
            " 10:00 -11:00",
            " 9:00am-10",
            " 09:00-1030",
            "T14:00:00-16:00",
            " 10:00:00-11:00",
            "T10:00-11:00")) {
      var file = "t\n2026-03-02 09:00\n2026-03-03 09:00\n2026-03-04" + last;
      assertThat(pairs(file, "{#}", "--text=t")).endsWith("3 {'t':'2026-03-04" + last + "'}");
      stops(file, "--utc-offsets");
    }
    assertThat(pairs("t\n2026-03-04 10:00-05:00", "{#}", "--utc-offsets"))
        .containsExactly("1 {'t':'2026-03-04T10:00:00-05:00'}");
    assertThat(pairs("t\n2026-03-04 10:00 -0500", "{#}"))
        .containsExactly("1 {'t':'2026-03-04T10:00:00-05:00'}");
    assertThat(new RowOptions().time("2026-03-01 10:00-11:00")).isNull();
  }

  @Test
  void quotes_swallow_no_rows_silently() {
    var file = "n\ttitle\n1\t'Weird Al\n2\tUp\n3\tVinyl 12'\n";
    stops(file, "line 2: a cell in quotes has several lines");
    stops(file.replace("\t", "|"), "--quotes=false");
    stops(file.replace("\t", ","), "line 2: a cell in quotes");
    assertThat(pairs(file, "{n}", "--quotes=false", "--value=title"))
        .containsExactly("1 'Weird Al", "2 Up", "3 Vinyl 12'");
    assertThat(pairs(file, "{n}", "--quotes=true")).hasSize(1);
    assertThat(run("n\ttitle\n1\t'two\nlines'\n", "{n}").err()).doesNotContain("quotes");
  }

  @Test
  void rows_may_omit_their_last_cells_with_an_option() {
    var file = "id,name,end\n1,Buzz,1997-06-05\n2,Rex,1998-06-05\n3,Sid";
    assertThat(run(file, "{id}").err()).contains("line 4", "--short-rows");
    assertThat(pairs(file, "{id}", "--short-rows")).endsWith("3 {'id':3,'name':'Sid'}");
  }

  @Test
  void each_column_whose_text_changes_is_listed_with_an_example() {
    var file =
        "id;price;day;open;name;n;zip\n1; 2;2026-01-31;true;a ;NA;01\n2;1.234,5;31.01.2026;TRUE;b;4;02";
    assertThat(run(file, "{id}").err().lines().filter(line -> line.startsWith("Changed")))
        .containsExactly(
            "Changed in the column price: \"1.234,5\" became 1234.5",
            "Changed in the column day: \"31.01.2026\" became \"2026-01-31\"",
            "Changed in the column open: \"TRUE\" became true",
            "Changed in the column name: \"a \" became \"a\"",
            "Changed in the column n: \"NA\" became no field");
  }

  @Test
  void a_name_of_both_a_feature_and_its_properties_is_not_chosen_silently() {
    var cafe = "{'type':'Feature','id':0,'properties':{'type':'cafe','id':7},'geometry':null}";
    assertThat(pairs(cafe, "poi/{type}/{feature.id}")).containsExactly("poi/cafe/0 " + cafe);
    assertThat(run(cafe + "\n" + cafe, "{#}/{id}").err())
        .contains("{feature.id} or {properties.id}");
    assertThat(run(cafe.replace("'type':'cafe',", ""), "{type}").err()).contains("has no type");
  }

  private static void hints(String file, String hint) {
    var ran = run(file, "{#}");
    assertThat(ran.exit()).as(file).isZero();
    assertThat(ran.err()).as(file).contains(hint);
  }

  @Test
  void the_list_of_columns_names_the_options_for_other_types() {
    hints("a\n2026.03.01", "--date-order=ymd");
    hints("a;b\n1.250;x\n900;y", "--decimal=comma as 1250");
  }

  @Test
  void a_title_is_skipped_only_above_a_recognized_header() {
    var unnamed = "name,,\nAnn,x,y\nBob,p,q";
    stops(unnamed, "--header-line=1");
    stops("Full name,,\nAnn,2025,2026\nBob,1,2", "--header-line=1");
    assertThat(pairs(unnamed, "{#}", "--header-line=1"))
        .startsWith("1 {'name':'Ann','column2':'x','column3':'y'}");
    assertThat(pairs("Sales 2026,,\nregion,2025,2026\nN,1,2\nS,3,4", "{#}"))
        .startsWith("1 {'region':'N','2025':1,'2026':2}");
    assertThat(pairs("Sales\nname,city\nAnn,Rome\nBob,Oslo", "{#}"))
        .startsWith("1 {'name':'Ann','city':'Rome'}");
    assertThat(pairs("Sales\na,b\nx,y", "{#}")).containsExactly("1 {'a':'x','b':'y'}");
  }

  @Test
  void doubtful_cells_stay_text_until_an_option_decides() {
    stops("a;b\n1.250;x\n1.100.200;y", "--decimal=comma");
    var file = "a;b;c;d\n1 234;007;2026.03.01;192.168.100.101";
    assertThat(run(file, "{#}").err()).contains("--number=a");
    assertThat(pairs(file, "{#}", "--decimal=comma"))
        .containsExactly("1 {'a':'1 234','b':'007','c':'2026.03.01','d':'192.168.100.101'}");
    assertThat(pairs(file, "{#}", "--number=a,b", "--date-order=ymd"))
        .containsExactly("1 {'a':1234,'b':7,'c':'2026-03-01','d':'192.168.100.101'}");
    assertThat(pairs("a;b\n3.645.000;+5\n567.000;-2", "{#}", "--decimal=comma"))
        .containsExactly("1 {'a':3645000,'b':5}", "2 {'a':567000,'b':-2}");
  }

  @Test
  void times_keep_their_day_and_their_offset() {
    Map.of(
            "2026-03-01T19:00:00-05:00",
            "2026-03-01T19:00:00-05:00",
            "2026-03-01 08:00:00.50+08",
            "2026-03-01T08:00:00.50+08:00",
            "1/31/2026 12:00 AM",
            "2026-01-31T00:00:00",
            "2026年3月1日 星期日",
            "2026-03-01",
            "2026年3月1日9时5分",
            "2026-03-01T09:05:00",
            "2026/3/1 下午 3:30:05",
            "2026-03-01T15:30:05",
            "2026년 3월 1일",
            "2026-03-01")
        .forEach((cell, stored) ->
            assertThat(pairs("t\n" + cell, "{#}")).containsExactly("1 {'t':'" + stored + "'}"));
    assertThat(pairs("t\n01.02.2026", "{#}", "--date-order=mdy"))
        .containsExactly("1 {'t':'2026-01-02'}");
    stops("born\n15-Mar-55", "--first-year");
    assertThat(new RowOptions().time("15-Mar-55")).isNull();
    assertThat(
            run("t\n2026-03-29 02:30\n2026-10-25 02:30", "{#}", "--time-zone=Europe/Paris").err())
        .contains("rejected rows: 2");
  }

  @Test
  void the_header_is_the_one_that_fits_all_rows() {
    for (var sign : List.of("|", ";", "\t")) {
      assertThat(
              pairs(
                  "title,genres\nHeat,A\nUp,B\nToy Story,A|B|C\nJumanji,A|D|E".replace("|", sign),
                  "{#}"))
          .hasSize(4)
          .startsWith("1 {'title':'Heat','genres':'A'}");
    }
    assertThat(pairs(",price\n0,5\n1,6", "{#}"))
        .containsExactly("1 {'column1':0,'price':5}", "2 {'column1':1,'price':6}");
    assertThat(pairs("a, b;c, d\nx, y;4,5", "{#}")).containsExactly("1 {'a, b':'x, y','c, d':4.5}");
    assertThat(pairs("word\nword\na|b|c\nd", "{#}")).hasSize(3);
    assertThat(pairs("a,a\n1,2", "{#}", "--header-line=1", "--columns=a,b"))
        .containsExactly("1 {'a':1,'b':2}");
    var names = "name\nSmith, John\nDoe, Jane";
    stops(names, "--header-line");
    stops("a,,,d\nx,y,z,w\n1,2,3,4", "--header-line");
    stops("Report, March\n\nname,city\nA,B", "--header-line=3");
    assertThat(pairs("Report 2026,,\na,b,c\nx,y,z", "{#}"))
        .containsExactly("1 {'a':'x','b':'y','c':'z'}");
    stops("street\nMain St, North\nElm St, 12\nOak St, West", "--header-line");
    assertThat(pairs(names, "{#}", "--header-line=1"))
        .hasSize(2)
        .startsWith("1 {'name':'Smith, John'}");
    assertThat(pairs(names, "{#}", "--header-line=2"))
        .containsExactly("1 {'Smith':'Doe','John':'Jane'}");
  }

  @Test
  void all_content_that_is_not_stored_is_named() {
    var ran =
        run("Sales,\n\nid,n\n1,5\nid,n\n2,NA\n2,6\nOther,11", "{id}", "--last-wins", "--number=id");
    assertThat(ran.exit()).isEqualTo(3);
    assertThat(ran.err())
        .contains(
            "line 1: skipped",
            "empty: line 2",
            "line 5: skipped",
            "no field for NA",
            "line 6: skipped, since a later row",
            "line 8: \"Other\"");
  }

  @Test
  void each_feature_of_a_collection_is_a_row() {
    var first =
        "{'type':'Feature','id':7,'properties':{'name':'a'},'geometry':{'type':'Point','coordinates':[2.350,48.85]}}";
    var second = "{'type':'Feature','id':8,'properties':{'name':'b'},'geometry':null}";
    var features = "'features':[" + first + ",\n" + second + "]";
    var oneLine = "{" + features.replace("\n", "") + ",'name':'shops','type':'FeatureCollection'}";
    for (var file :
        List.of(
            oneLine,
            "{'type':'FeatureCollection'," + features + "}",
            oneLine.replace("{", "{\r\n"),
            first + "\n" + second)) {
      assertThat(pairs(file, "{id}{name}{properties.name}"))
          .containsExactly("7aa " + first, "8bb " + second);
    }
    assertThat(run(oneLine, "{zip}").err()).contains("no zip (row 2)", "not a feature: name");
    assertThat(pairs(oneLine, "{name}", "--format=jsonl")).containsExactly("shops " + oneLine);
    stops("{'type':'FeatureCollection'," + features, "invalid JSON");
  }

  @Test
  void a_number_beyond_the_limit_of_digits_is_refused_in_plain_words() {
    var refused = run("{'a':1}\n{'a':" + "7".repeat(1200) + "}", "{#}");

    assertThat(refused.err()).contains("line 2: JSON beyond a limit", "(1000)").doesNotContain("`");
  }

  @Test
  void the_order_of_one_spelling_of_dates_does_not_decide_another() {
    for (var cells :
        List.of(
            "12/25/2026 03.04.2026",
            "12-25-2026 03.04.2026",
            "12/25/2026 03-04-2026",
            "25-12-2026 03/04/2026",
            "25.12.2026 03-04-2026")) {
      var file = "t\n" + cells.replace(' ', '\n');
      stops(file, "--date-order=dmy");
    }
    assertThat(pairs("t\n25/12/2026\n03.04.2026", "{#}")).endsWith("2 {'t':'2026-04-03'}");
    assertThat(pairs("t\n12/25/2026\n12-26-2026\n03-04-2026", "{#}"))
        .endsWith("3 {'t':'2026-03-04'}");
  }
}
