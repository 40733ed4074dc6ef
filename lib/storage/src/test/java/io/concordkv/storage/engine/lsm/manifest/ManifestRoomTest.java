package io.concordkv.storage.engine.lsm.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.testkit.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ManifestRoomTest {
  private static final String DIRECTORY = "tables";

  /// Enough edits for a replacement of the manifest file.
  private static final int EDITS = 60;

  private static ManifestEdit edit(long id) {
    var table = TableInfo.basic(id, 4096, 30, 4, id, Bytes.of("aa"), Bytes.of("zz"));
    var removed = id == 1 ? List.<Long>of() : List.of(id - 1);
    return new ManifestEdit(
        0, false, id + 1, id, removed, List.of(new ManifestEdit.Placed(2, table)));
  }

  @Test
  void an_edit_that_found_no_room_is_given_again_and_counts_once() {
    int refused = 0;
    for (int room = 0; room < 200; room += 3) {
      var simulation = new Simulation(room + 1);
      var files = simulation.env("n").files();
      files.createDirectories(DIRECTORY);
      var manifest = Manifest.open(files, DIRECTORY);
      for (long id = 1; id <= EDITS; id++) {
        var edit = edit(id);
        simulation.disk("n").limitSpace(room);
        try {
          manifest.append(edit);
        } catch (FileException full) {
          assertThat(full.kind()).isEqualTo(FileException.Kind.NO_SPACE);
          refused++;
          simulation.disk("n").limitSpace(Long.MAX_VALUE);
          manifest.append(edit);
        }
      }
      simulation.disk("n").limitSpace(Long.MAX_VALUE);
      simulation.powerCut("n");
      try (var again = Manifest.open(simulation.env("n").files(), DIRECTORY)) {
        assertThat(again.state(0).mark()).isEqualTo(EDITS);
        assertThat(again.state(0).tables()).hasSize(1);
      }
    }
    assertThat(refused).isGreaterThan(100);
  }
}
