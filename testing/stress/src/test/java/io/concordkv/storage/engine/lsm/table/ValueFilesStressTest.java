package io.concordkv.storage.engine.lsm.table;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.run.ValueReference;
import io.concordkv.stress.Stress;
import io.concordkv.stress.WatchedFiles;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class ValueFilesStressTest {
  private static final String DIRECTORY = "values";
  private static final Bytes VALUE = Bytes.of("a value");

  /// The totals of a value file, and the reference to its only value.
  private record Written(ValueFileUsage all, ValueReference one) {
    static Written in(WatchedFiles files) {
      var writer = new ValueFileWriter(files, DIRECTORY, 1, Compression.NONE);
      var one = writer.add(VALUE);
      return new Written(new ValueFileUsage(1, writer.finish(), one.length()), one);
    }

    void readFrom(ValueFile file) {
      Check.that(file.read(one).equals(VALUE), "a read returns the written value");
    }
  }

  @Test
  void concurrent_first_reads_open_a_file_once() {
    Stress.modelCheck(
        () -> {
          var files = shared(new WatchedFiles());
          var written = Written.in(files);
          var path = ValueFileFormat.path(DIRECTORY, 1);
          var file = shared(new ValueFile(files, path, 1, written.all.fileBytes()));
          together(() -> written.readFrom(file), () -> written.readFrom(file));
          file.close();
          Check.that(files.open() == 0, "the file is closed");
        },
        ValueFileWriter.class,
        TableFormat.class,
        BlockCodec.class);
  }

  @Test
  void a_file_is_closed_by_the_last_table_that_refers_to_it() {
    Stress.modelCheck(
        () -> {
          var files = shared(new WatchedFiles());
          var written = Written.in(files);
          var open = shared(new ValueFiles(files, DIRECTORY));
          Runnable table =
              () -> {
                var held = open.retain(List.of(written.all), FileCopies.NONE);
                written.readFrom(held.getFirst());
                open.release(held);
              };
          together(table, table);
          Check.that(files.open() == 0, "the file is closed");
        },
        ValueFileWriter.class,
        TableFormat.class,
        BlockCodec.class);
  }
}
