package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.SnapshotStatus;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SnapshotStatusTest {
  private static String printed(OutputFormat format) {
    var out = new ByteArrayOutputStream();
    new SnapshotStatus(new EtcdSnapshotFile.Status(0xff76bfae, 5, 2, 57344, "3.6.0"))
        .print(format, new ResultOutput(out));
    return out.toString(StandardCharsets.UTF_8);
  }

  @Test
  void every_format_has_the_values_of_etcdutl() {
    assertThat(printed(OutputFormat.SIMPLE)).isEqualTo("ff76bfae, 5, 2, 57 kB, 3.6.0\n");
    assertThat(printed(OutputFormat.JSON))
        .isEqualTo(
            "{\"hash\":4285972398,\"revision\":5,\"totalKey\":2,\"totalSize\":57344,\"version\":\"3.6.0\"}\n");
    assertThat(printed(OutputFormat.FIELDS))
        .isEqualTo(
            """
            "Hash" : 4285972398
            "Revision" : 5
            "Keys" : 2
            "Size" : 57344
            "Version" : 3.6.0
            """);
    assertThat(printed(OutputFormat.TABLE))
        .contains("│   HASH   │ REVISION │ TOTAL KEYS │ TOTAL SIZE │ VERSION │")
        .contains("│ ff76bfae │        5 │          2 │      57 kB │   3.6.0 │");
  }

  @Test
  void flags_may_stand_before_the_command() {
    assertThat(
            SnapshotFiles.flagsLast(
                List.of("--endpoints=a:1", "-w", "table", "snapshot", "status", "b.db")))
        .containsExactly("snapshot", "status", "--endpoints=a:1", "--w=table", "--", "b.db");
    assertThat(
            SnapshotFiles.flagsLast(
                List.of("--data-dir", "new", "--skip-hash-check", "snapshot", "restore", "b.db")))
        .containsExactly(
            "snapshot", "restore", "--data-dir=new", "--skip-hash-check=true", "--", "b.db");
  }

  @Test
  void other_commands_keep_their_order() {
    var save = List.of("--endpoints=a:1", "snapshot", "save", "b.db");
    assertThat(SnapshotFiles.flagsLast(save)).isEqualTo(save);
    var get = List.of("-w", "json", "get", "snapshot", "status");
    assertThat(SnapshotFiles.flagsLast(get)).isEqualTo(get);
  }

  @Test
  void flags_of_a_connection_have_no_effect() {
    var given = EtcdctlFlags.effective(List.of("--cacert", "ca.pem", "--hex", "--name=n1", "b.db"));
    assertThat(given.flags()).containsOnlyKeys("name");
    assertThat(given.operands()).containsExactly("b.db");
  }
}
