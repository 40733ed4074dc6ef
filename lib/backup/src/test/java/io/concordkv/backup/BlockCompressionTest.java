package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockCompression;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BlockCompressionTest {
  private static final Bytes CONTENT =
      Bytes.of(
          new Random(1)
              .ints(120_000)
              .mapToObj(Integer::toString)
              .collect(Collectors.joining(", pod ")));

  @ParameterizedTest
  @EnumSource
  void each_implementation_reads_a_large_block_and_refuses_a_cut_frame(BlockCompression writer) {
    var stored = new BlockSeal(null, byte[]::new, writer).seal("name", CONTENT);
    assertThat(stored.length()).isLessThan(CONTENT.length() / 2);
    var half = new ByteWriter().raw(stored.slice(0, stored.length() / 2));
    var cut = half.u32(half.crc(0)).finish();
    for (var reader : BlockCompression.values()) {
      var seal = new BlockSeal(null, byte[]::new, reader);
      assertThat(seal.open("name", stored)).isEqualTo(CONTENT);
      assertThatThrownBy(() -> seal.open("name", cut)).isInstanceOf(BackupException.class);
    }
  }
}
