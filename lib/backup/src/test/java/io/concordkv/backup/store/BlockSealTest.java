package io.concordkv.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Blocks with a valid checksum whose other fields are wrong.
final class BlockSealTest {
  private static final String NAME = "object";
  private static final Bytes CONTENT = Bytes.of("content");

  private final BlockSeal seal = new BlockSeal(null, byte[]::new, BlockCompression.JAVA);

  /// The block has 4 bytes of magic, the version, the name, and then 4 bytes of length.
  @ParameterizedTest
  @CsvSource({
    "0, 1, not part of a backup",
    "4, 1, a newer release",
    "6, 1, another object",
    "12, 127, is damaged",
    "12, 128, is damaged",
    "15, 1, is damaged",
    "15, -1, is damaged"
  })
  void a_wrong_field_is_never_read_as_content(int offset, int added, String message) {
    var stored = seal.seal(NAME, CONTENT);
    assertThat(seal.open(NAME, stored)).isEqualTo(CONTENT);
    var changed = stored.slice(0, stored.length() - 4).toArray();
    changed[offset] = (byte) (changed[offset] + added);
    var out = new ByteWriter().raw(Bytes.wrap(changed));
    var block = out.u32(out.crc(0)).finish();
    assertThatThrownBy(() -> seal.open(NAME, block))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining(message);
  }
}
