package io.concordkv.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.bench.report.TablePrinter;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class TablePrinterTest {
  @Test
  void rows_share_a_table_until_their_columns_change() {
    var out = new ByteArrayOutputStream();
    var table = new TablePrinter(new PrintStream(out, true, StandardCharsets.UTF_8));

    table.text("load", "put").number("CPU, %", 1234.56, 1).endRow();
    table.text("load", "get").number("CPU, %", Double.NaN, 1).endRow();
    table.count("keys", 20_000).count("failed", 0).endRow();

    assertThat(out.toString(StandardCharsets.UTF_8))
        .isEqualToNormalizingNewlines(
            """

            | load | CPU, % |
            |---|---:|
            | put | 1,234.6 |
            | get |  |

            | keys | failed |
            |---:|---:|
            | 20,000 | 0 |
            """);
  }
}
