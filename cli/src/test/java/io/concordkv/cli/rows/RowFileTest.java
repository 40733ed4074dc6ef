package io.concordkv.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.print.ResultOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class RowFileTest {
  private static final String CLEAN =
      "id,name,price,day\n1,Café,1234.5,2026-01-31\n2,Tea,,2026-02-01\n";
  private static final String ROWS =
"""
{"id":1,"name":"Café","price":1234.5,"day":"2026-01-31"}
{"id":2,"name":"Tea","day":"2026-02-01"}
""";

  /// Returns the rows, the reports and the error.
  private static String read(byte[] content, String... flags) throws IOException {
    return read(content, List.of(), flags);
  }

  private static String read(byte[] content, List<String> measurements, String... flags)
      throws IOException {
    var out = new ByteArrayOutputStream();
    var print = new PrintStream(out, true, StandardCharsets.UTF_8);
    var options = new RowOptions();
    new CommandLine(options).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(flags);
    try (var file =
        new RowFile(
            "-",
            options,
            new CommandSession(
                new ByteArrayInputStream(content), new ResultOutput(out), print, Map.of()))) {
      file.analyze(measurements.isEmpty() ? List.of("id") : measurements, List.of(), measurements);
      file.read((_, row) -> print.println(row.value()));
    } catch (CommandFailure e) {
      print.println(e.getMessage());
    }
    return out.toString(StandardCharsets.UTF_8)
        .replaceAll("(Columns: |Changed in |Skipped as empty|line \\d+: skipped).*\n", "");
  }

  private static String read(String text, String... flags) throws IOException {
    return read(text.getBytes(StandardCharsets.UTF_8), flags);
  }

  @Test
  void measurements_with_another_evident_reading_stop_the_import() throws IOException {
    for (var text : List.of("id;a\n1;1,2\n2;1,2,3\n3;4,5", "id,a\n1,1.250\n2,12.000\n3,900")) {
      assertThat(read(text.getBytes(StandardCharsets.UTF_8), List.of("a")))
          .contains("is ambiguous", "--decimal");
    }
  }

  @Test
  void files_as_people_save_them_give_the_rows_of_the_clean_one() throws IOException {
    for (var text :
        List.of(
            CLEAN,
            ROWS,
            "\ufeff" + CLEAN.replace("\n", "\r\n"),
            CLEAN.replace("\n", "\r"),
            CLEAN.replace(",", " | "),
            CLEAN.replace("\n", ",,\n,,,\n\n"),
            CLEAN.replace("\n2", "\n,,-,\nN/A, ,,-\n,,-\n2"),
            "Prices, 2026,,\n\n" + CLEAN,
            "sep=;\nid;name;price;day\n1;Café;1.234,5;31.01.2026\n2;Tea;-;1.2.2026",
            "id,name,price,day\n1, \"Café\",\"1,234.5\",1/31/2026\n2,Tea ,N/A,2/1/2026",
            "id\tname\tprice\tday\n1\tCafé\t1 234,5\t31-Jan-26\n2\tTea\t\tSunday, February 1st, 2026",
            "[\n" + ROWS.replace("}\n{", "},{\n") + "]")) {
      assertThat(read(text)).as(text).isEqualTo(ROWS);
    }
    assertThat(read(CLEAN.getBytes(StandardCharsets.UTF_16), "--encoding=UTF-16")).isEqualTo(ROWS);
    assertThat(read(CLEAN.getBytes(StandardCharsets.ISO_8859_1), "--encoding=windows-1252"))
        .isEqualTo(ROWS);
    assertThat(read(CLEAN.substring(CLEAN.indexOf('\n')), "--columns=id,name,price,day"))
        .isEqualTo(ROWS);
  }

  @Test
  void a_file_with_two_readings_is_not_converted_until_an_option_decides() throws IOException {
    assertThat(read("id;a\n1;1.234", "--number=a"))
        .startsWith("line 2: 1.234")
        .contains("--decimal");
    assertThat(read("id;a\n1;1.234", "--decimal=comma")).contains(":1234}");
    assertThat(read("id;a\n1;1.234\n2;0,5")).contains(":1234}");
    assertThat(read("id,a\n1,01/02/2026"))
        .startsWith("line 2: 01/02/2026")
        .contains("--date-order");
    assertThat(read("id,a\n1,01/02/2026 10:00", "--date-order=dmy", "--time-zone=Europe/Paris"))
        .contains("2026-02-01T09:00:00Z");
    assertThat(read(CLEAN.getBytes(StandardCharsets.ISO_8859_1))).startsWith("line 2 is not UTF-8");
    assertThat(read("id,a\n1,x\n2,\"open\n3,y\n")).contains("line 3", "quote").doesNotContain("{");
    assertThat(read("id,a,a\n1,2,3")).contains("two columns");
  }

  @Test
  void a_wrong_cell_refuses_its_row_and_codes_stay_text() throws IOException {
    assertThat(read("id,a,zip\n1,5,\"1\n2\"\n2,x,0123\n3,6,4567\n4,7\n"))
        .contains(
            "line 4: \"x\"",
            "{\"id\":3,\"a\":6,\"zip\":\"4567\"}",
            "line 6: the header has 3 cells");
  }

  @Test
  void a_file_is_not_read_in_a_wrong_encoding() throws IOException {
    var ascii = "id,name\n1,Tea\n";
    assertThat(read(ascii.getBytes(StandardCharsets.UTF_16))).startsWith("line 1 is not UTF-8");
    assertThat(read(ascii.getBytes(StandardCharsets.UTF_16LE))).startsWith("line 1 is not UTF-8");
    assertThat(read(ascii.getBytes(StandardCharsets.UTF_16), "--encoding=windows-1252"))
        .startsWith("line 1 is not windows-1252");
    assertThat(read("\ufeff" + CLEAN, "--encoding=windows-1252")).contains("remove --encoding");
    assertThat(read("PK\3\4")).contains("workbook");
  }

  @Test
  void a_time_option_applies_to_the_measurements_of_json() throws IOException {
    var json = "{\"t\":1}".getBytes(StandardCharsets.UTF_8);
    assertThat(read(json, List.of("t"), "--time-zone=UTC")).isEqualTo("{\"t\":1}\n");
    assertThat(read(json, List.of("t"), "--decimal=comma")).contains("only to CSV");
  }

  @Test
  void a_file_of_chinese_excel_needs_its_encoding() throws IOException {
    var file = "id,城市,日期\r\n1,上海,2026年3月1日\r\n".getBytes(Charset.forName("GB18030"));
    assertThat(read(file)).contains("save it as UTF-8", "--encoding", "GB18030");
    assertThat(read(file, "--encoding=gbk"))
        .isEqualTo("{\"id\":1,\"城市\":\"上海\",\"日期\":\"2026-03-01\"}\n");
  }
}
