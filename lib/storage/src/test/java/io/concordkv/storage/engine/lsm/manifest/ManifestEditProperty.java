package io.concordkv.storage.engine.lsm.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.lsm.table.TableExtent;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.testkit.DecoderFuzzer;
import io.concordkv.testkit.Repetitions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Random bytes for the parser of manifest edits, which runs after the checksum.
@Tag("scaled")
final class ManifestEditProperty {
  @Test
  void damaged_edits_are_refused_or_read_as_others() {
    var table = TableInfo.basic(7, 4096, 30, 4, 99, Bytes.of("aa"), Bytes.of("zz"));
    var values = List.of(new ValueFileUsage(5, 70_000, 300), new ValueFileUsage(6, 500, 400));
    check(table, false);
    check(table.with(values), true);
    check(table.with(300), true);
    for (var extent : TableExtent.values()) {
      check(table.with(values).with(300).with(extent), true);
    }
  }

  private static void check(TableInfo table, boolean parts) {
    var edit =
        new ManifestEdit(
            0, true, 9, 99, List.of(3L, 4L), List.of(new ManifestEdit.Placed(2, table)));
    var out = new ByteWriter();
    edit.write(out);
    var valid = out.finish();

    assertThat(edit.hasParts()).isEqualTo(parts);
    assertThat(ManifestEdit.read(new ByteReader(valid), parts)).isEqualTo(edit);
    DecoderFuzzer.check(
        Repetitions.of(2000, 20_000),
        List.of(valid),
        bytes -> ManifestEdit.read(new ByteReader(bytes), parts));
  }
}
