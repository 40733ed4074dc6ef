package io.concordkv.base.real;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FreeInodesTest {
  @TempDir Path directory;

  @Test
  void inodes_are_scarce_below_the_reserve() {
    assertThat(FreeInodes.areScarce(directory)).isFalse();
    assertThat(FreeInodes.areScarce(directory, 1000, 64)).isFalse();
    assertThat(FreeInodes.areScarce(directory, 1000, 63)).isTrue();
  }

  @Test
  void a_file_system_that_counts_no_inodes_is_not_full() {
    assertThat(FreeInodes.areScarce(directory, 0, 0)).isFalse();
    assertThat(FreeInodes.areScarce(directory, 1000, -1)).isFalse();
    assertThat(FreeInodes.areScarce(directory, 1000, 0)).isFalse();
    assertThat(directory).isEmptyDirectory();
  }
}
