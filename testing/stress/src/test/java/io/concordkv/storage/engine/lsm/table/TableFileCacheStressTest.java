package io.concordkv.storage.engine.lsm.table;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Check;
import io.concordkv.stress.Stress;
import io.concordkv.stress.WatchedFiles;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class TableFileCacheStressTest {
  private static void read(TableFile table) {
    int read = table.read(file -> file.read(0, ByteBuffer.allocate(0)));
    Check.that(read == 0, "the table is empty");
  }

  @Test
  void a_file_is_not_closed_while_it_is_read() {
    Stress.modelCheck(() -> {
      var files = shared(new WatchedFiles());
      var open = shared(new TableFileCache(1));
      var one = shared(new TableFile(open, files, "one"));
      var two = shared(new TableFile(open, files, "two"));
      read(one);
      together(() -> read(two), () -> read(one));
      Check.that(open.count() <= 1, "no more are open than allowed");
      end(files, open, one, two);
    });
  }

  @Test
  void a_file_opened_twice_concurrently_is_closed_once() {
    Stress.modelCheck(() -> {
      var files = shared(new WatchedFiles());
      var open = shared(new TableFileCache(1));
      var one = shared(new TableFile(open, files, "one"));
      together(() -> read(one), () -> read(one));
      end(files, open, one);
    });
  }

  private static void end(WatchedFiles files, TableFileCache open, TableFile... tables) {
    Check.that(open.count() == files.open(), "the open files are counted");
    for (var table : tables) {
      table.close();
    }
    Check.that(files.open() == 0, "all files are closed");
  }
}
