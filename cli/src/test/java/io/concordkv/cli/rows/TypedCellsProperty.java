package io.concordkv.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.CommandRun;
import io.concordkv.testkit.Repetitions;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Random tables of identifiers, versions, addresses, phone numbers, amounts and dates. The import
/// stops and names an option, or each line is named or stored with the meaning of its cells.
@Tag("scaled")
final class TypedCellsProperty {
  /// `#` is any digit, `N` one from 1 to 9. A column takes its cells from one of these lists.
  private static final List<String> SHAPES =
      List.of(
          "N##",
          "#####",
          "-0##",
          "N##################",
          "N#E##",
          "N#|N#|N#b",
          "N.",
          "N.#|N.#0",
          "N.#.#|N.#",
          "N.###.###",
          "N.###|N.###.###",
          "202#.N.N",
          "N.N.7###",
          "0N.0N.##",
          "202#.0N|202#.10",
          "00N.#|N##.##",
          "4###-N-N",
          "1##.1##.1##.1##",
          "10.#.#.N|1##.1##.1##.1##",
          "+N# ### ### ###",
          "+N##########",
          "+N#",
          "N## ### ###",
          "N##.###.####",
          "0## ### ###",
          "+1.N#########",
          "N.###|N#.###",
          "N#.#0|-0.0|0.000000N",
          "N.#e-N|N.#0E+1#",
          "0.######################",
          "N#%",
          "'=N|'+N#",
          "NA|None|x#",
          "202#-0N-1#",
          "202#-0N-1#T19:00:00-05:00",
          "202#-0N-1#T00:00:00Z",
          "202#-0N-1#T1#:3#:00.##0",
          "202#-0N-1# 10:00-12:00",
          "Sunset 202#-0N-1#");

  private static final List<String> DATES =
      List.of("d/M/uuuu", "M/d/uuuu", "dd.MM.uuuu", "uuuu年M月d日", "d MMM uuuu");

  /// @param meaning the stored text or number
  private record Cell(String typed, String meaning) {}

  private static Supplier<Cell> column(SplittableRandom random, String separator) {
    int kind = random.nextInt(8);
    if (kind == 0) {
      var form = DateTimeFormatter.ofPattern(DATES.get(random.nextInt(DATES.size())), Locale.US);
      return () -> {
        var day = LocalDate.ofEpochDay(random.nextInt(30_000));
        return new Cell(form.format(day), day.toString());
      };
    }
    // Spreadsheets that separate cells with commas also group digits with them.
    boolean groups = separator.equals(",");
    var amounts = groups ? "N#.0N|N,###" : "N#,0N|N,###";
    var shapes = (kind == 1 ? amounts : SHAPES.get(random.nextInt(SHAPES.size()))).split("\\|", -1);
    return () -> {
      var shape = shapes[random.nextInt(shapes.length)];
      var text = new StringBuilder();
      shape
          .chars()
          .forEach(each ->
              text.appendCodePoint(
                  each == '#'
                      ? '0' + random.nextInt(10)
                      : each == 'N' && !shape.matches("\\p{L}+") ? '1' + random.nextInt(9) : each));
      return new Cell(text.toString(), text.toString().replace(",", groups ? "" : "."));
    };
  }

  @Test
  void no_cell_changes_and_no_line_vanishes() {
    int seeds = Repetitions.of(150, 3000);
    int complete = 0;
    for (int seed = 0; seed < seeds; seed++) {
      complete += importsAll(new SplittableRandom(seed)) ? 1 : 0;
    }
    assertThat(complete).as("files that need no option").isGreaterThan(seeds * 2 / 3);
  }

  private static boolean importsAll(SplittableRandom random) {
    var separator = List.of(",", ";", "\t", "|").get(random.nextInt(4));
    var names = List.of("a", "b", "c", "d").subList(0, random.nextInt(1, 5));
    var columns = names.stream().map(_ -> column(random, separator)).toList();
    var rows =
        Stream.generate(() -> columns.stream().map(Supplier::get).toList())
            .limit(random.nextInt(1, 7))
            .toList();
    var file = new StringBuilder(String.join(separator, names));
    for (var row : rows) {
      file.append('\n')
          .append(
              row.stream()
                  .map(cell -> cell.typed.contains(separator) ? '"' + cell.typed + '"' : cell.typed)
                  .collect(Collectors.joining(separator)));
    }
    boolean byCell = random.nextBoolean();
    var ran =
        CommandRun.run(
            Map.of(),
            file.toString(),
            List.of("import", "--dry-run", "-", byCell ? "{#}/{a}" : "{#}/"));
    var context = file + "\n" + ran;
    if (ran.out().isEmpty()) {
      assertThat(ran.exit()).as(context).isEqualTo(3);
      assertThat(ran.err()).as(context).containsPattern("line \\d.*--(header-line|text|totals)=");
      return false;
    }
    var pairs = ran.out().lines().map(LiteralJson::parse).iterator();
    for (int i = 0; i < rows.size(); i++) {
      if (ran.exit() == 3 && ran.err().contains("line " + (i + 2) + ": ")) {
        continue;
      }
      var row = rows.get(i);
      assertThat(pairs).as(context).hasNext();
      var pair = pairs.next();
      assertThat(RowFields.require(pair, "key"))
          .as(context)
          .isEqualTo((i + 1) + "/" + (byCell ? row.getFirst().typed : ""));
      assertThat(RowFields.require(pair, "value").replace("\"", ""))
          .as(context)
          .isEqualTo(
              IntStream.range(0, names.size())
                  .mapToObj(each -> names.get(each) + ":" + row.get(each).meaning)
                  .collect(Collectors.joining(",", "{", "}")));
    }
    return ran.exit() == 0;
  }
}
