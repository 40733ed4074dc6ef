package io.concordkv.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.real.RealEnv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Random;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.IndexInput;
import org.apache.lucene.util.IOUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredDirectoryTest {
  @TempDir Path root;

  private StoredDirectory directory(long reserveBytes) {
    return new StoredDirectory(
        new IndexFiles(RealEnv.filesIn(root), 1, () -> reserveBytes), "index");
  }

  private static void write(StoredDirectory directory, String name, byte[] content)
      throws IOException {
    try (var out = directory.createOutput(name, IOContext.DEFAULT)) {
      out.writeBytes(content, content.length);
    }
  }

  private static byte[] read(IndexInput input, int from) throws IOException {
    var content = new byte[(int) input.length() - from];
    var own = input.clone();
    own.seek(from);
    own.readBytes(content, 0, content.length);
    return content;
  }

  @Test
  void more_files_than_handles_are_read_at_all_borders_of_blocks() throws IOException {
    var directory = directory(0);
    var open = new LinkedHashMap<IndexInput, byte[]>();
    for (int size : List.of(0, 1, 1019, 1020, 1021, 16_320, 16_321, 50_000)) {
      var content = new byte[size];
      new Random(size).nextBytes(content);
      write(directory, "f" + size, content);
      open.put(directory.openInput("f" + size, IOContext.DEFAULT), content);
    }
    for (int start : List.of(0, 1019, 1020)) {
      for (var file : open.entrySet()) {
        var content = file.getValue();
        int from = Math.min(start, content.length);
        assertThat(read(file.getKey(), from))
            .isEqualTo(Arrays.copyOfRange(content, from, content.length));
      }
    }
    IOUtils.close(open.keySet());
  }

  @Test
  void the_format_stays_and_each_changed_byte_is_found() throws IOException {
    var directory = directory(0);
    write(directory, "f", Bytes.of("123456789").toArray());
    var stored = Files.readAllBytes(root.resolve("index/f"));
    assertThat(HexFormat.of().formatHex(stored)).isEqualTo("313233343536373839e3069283");
    for (int at = 0; at < stored.length; at++) {
      var damaged = stored.clone();
      damaged[at] ^= 1;
      Files.write(root.resolve("index/f"), damaged);
      try (var input = directory.openInput("f", IOContext.DEFAULT)) {
        assertThatThrownBy(input::readByte).isInstanceOf(CorruptIndexException.class);
      }
    }
  }

  @Test
  void nothing_is_written_into_the_reserve_of_the_store() {
    assertThatThrownBy(() -> write(directory(Long.MAX_VALUE), "f", new byte[1]))
        .hasMessageContaining("the store needs");
    assertThat(root.resolve("index")).isEmptyDirectory();
  }
}
