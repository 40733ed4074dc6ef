package io.concordkv.edge.secure;

import static io.concordkv.edge.secure.NativeSignatures.ANCHOR;
import static io.concordkv.edge.secure.NativeSignatures.FUNCTION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ElfLibraryTest {
  private static List<String> mapping(long start, long end, String access) {
    return List.of("%x-%x %s 0 0:0 0 /a.so (deleted)".formatted(start, end, access));
  }

  @ParameterizedTest
  @ValueSource(strings = {"amd64", "aarch64"})
  void a_function_is_found_only_in_mapped_and_identical_code(String architecture)
      throws IOException {
    var library = new ElfLibrary(NativeSignatures.bundled(architecture));
    var function = library.function(FUNCTION);
    try (var arena = Arena.ofConfined()) {
      var loaded = arena.allocate(function.code().byteSize()).copyFrom(function.code());
      long start = loaded.address();
      long end = start + loaded.byteSize();
      long anchor = start + library.function(ANCHOR).offset();
      var whole = mapping(start, end, "r-xp");
      assertThat(library.locate(FUNCTION, ANCHOR, anchor, whole).address())
          .isEqualTo(start + function.offset());
      for (var other :
          List.of(
              mapping(start + 1, end, "r-xp"),
              mapping(start, end - 1, "r-xp"),
              mapping(start, end, "rw-p"))) {
        assertThatIOException().isThrownBy(() -> library.locate(FUNCTION, ANCHOR, anchor, other));
      }
      loaded.asSlice(loaded.byteSize() - 4).fill((byte) 1);
      assertThatIOException()
          .isThrownBy(() -> library.locate(FUNCTION, ANCHOR, anchor, whole))
          .withMessageContaining("differs");
    }
  }

  @Test
  void other_names_and_files_are_rejected() throws IOException {
    var file = NativeSignatures.bundled("amd64");
    assertRejected(file, "SSL_set1_sigalgs_lis", "lacks the function");
    assertRejected(file, "_DYNAMIC", "lacks the function");
    assertRejected(Arrays.copyOf(file, 1000), FUNCTION, "damaged");
    file[4] = 1;
    assertRejected(file, FUNCTION, "no ELF-64");
  }

  private static void assertRejected(byte[] file, String name, String reason) {
    assertThatIOException()
        .isThrownBy(() -> new ElfLibrary(file).function(name))
        .withMessageContaining(reason);
  }
}
