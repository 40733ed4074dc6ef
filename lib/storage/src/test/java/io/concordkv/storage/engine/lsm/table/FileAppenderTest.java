package io.concordkv.storage.engine.lsm.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.lsm.block.Compression;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class FileAppenderTest {
  private static final long ID = 7;
  private static final Bytes FOOTER = Bytes.of("footer");

  private final Random random = new Random(1);
  private final CountingFile file = new CountingFile();
  private final FileAppender appender = new FileAppender(file);

  @Test
  void many_values_share_one_write() {
    var codec = new BlockCodec(Compression.LZ4);
    for (int i = 0; i < 1000; i++) {
      var _ = appender.append(codec, block(2000, false), true, ID);
    }
    appender.finish(FOOTER);

    assertThat(file.writes).as("2 MB in parts of 256 KiB").isEqualTo(8);
  }

  @ParameterizedTest
  @EnumSource
  void a_block_has_the_same_bytes_as_if_it_were_encoded_alone(Compression compression) {
    var codec = new BlockCodec(compression);
    var expected = new ByteWriter();
    for (int i = 0; i < 120; i++) {
      // The large blocks are a little smaller or larger than the buffer.
      int length = i % 20 == 10 ? random.nextInt(200_000, 300_000) : random.nextInt(12_000);
      var block = block(length, random.nextBoolean());
      boolean compress = random.nextInt(4) > 0;
      var alone = new BlockCodec(compression).pack(block, compress, ID, expected.size());

      assertThat(appender.append(codec, block, compress, ID))
          .isEqualTo(new BlockHandle(expected.size(), alone.remaining()));
      expected.raw(Bytes.copyOf(alone));
    }
    appender.finish(FOOTER);

    assertThat(file.content.finish().toArray()).isEqualTo(expected.raw(FOOTER).finish().toArray());
    assertThat(file.syncedBytes).isEqualTo(expected.size());
  }

  private Bytes block(int length, boolean repeats) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    for (int i = 50; repeats && i < length; i++) {
      bytes[i] = i % 30 == 0 ? bytes[i] : bytes[i - 50];
    }
    return Bytes.wrap(bytes);
  }

  /// Counts a write for each buffer, as a real file makes a system call for each.
  private static final class CountingFile implements StoredFile {
    final ByteWriter content = new ByteWriter();
    int writes;
    int syncedBytes;

    @Override
    public String path() {
      return "file";
    }

    @Override
    public long size() {
      return content.size();
    }

    @Override
    public int read(long position, ByteBuffer target) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
      assertThat(position).isEqualTo(size());
      for (var source : sources) {
        content.raw(Bytes.copyOf(source));
        writes++;
      }
    }

    @Override
    public void preallocate(long bytes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void truncate(long size) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void sync() {
      syncedBytes = content.size();
    }

    @Override
    public void close() {}
  }
}
