package io.concordkv.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.storage.EncryptedFiles;
import io.concordkv.storage.engine.EveryByteTest.Written;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Changes bytes of encrypted files: each read is exact or refused.
@ExtendWith(EncryptedFiles.class)
@Tag("long")
class EncryptedEveryByteTest {
  @Test
  void a_changed_byte_of_an_encrypted_file_of_lsm_is_refused_or_harmless() {
    var settings = Map.of("level0-tables", "64", "block-cache-bytes", "0");
    var tables = Objects.requireNonNull(EveryByte.change(new Written("lsm", settings)).get("sst"));
    // The header has a copy, and its area is mostly empty.
    assertThat(tables.refused()).isGreaterThan(tables.changed() * 3 / 4);
  }

  @Test
  void a_changed_byte_of_an_encrypted_file_of_bplustree_is_refused_or_harmless() {
    var counts = EveryByte.change(new Written("bplustree", Map.of("cache-bytes", "0")));
    var count = counts.values().iterator().next();
    assertThat(count.refused()).isGreaterThan(count.changed() / 2);
  }
}
