package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.authority;
import static io.concordkv.tls.context.DraftCertificate.leaf;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.tls.context.DraftCertificate.Signed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChainExpiryTest {
  private final Signed root = authority("CN=root").days(900).selfSigned();
  private final Signed old = authority("CN=root").days(2).selfSigned();

  @TempDir Path directory;

  private static Signed member(Signed issuer) {
    return leaf("CN=member").days(365).signedBy(issuer);
  }

  /// Returns the remaining days of the chain and of the CA file.
  private List<Long> days(List<Signed> trusted, Signed... chain) throws IOException {
    var files = new MemoryHandshake(directory);
    var bundle = files.file(trusted.stream().map(Signed::pem).collect(Collectors.joining()));
    var expiry =
        TlsContext.server(files.presenting(chain).withAuthorities(bundle), true, _ -> {}).expiry();
    return Stream.of(expiry.chain(), expiry.authority())
        .map(end -> Math.round(Duration.between(Instant.now(), end).toHours() / 24.0))
        .toList();
  }

  @Test
  void an_intermediate_counts_in_either_file_and_after_its_expiry() throws IOException {
    for (long left : List.of(3L, -1L)) {
      var middle = authority("CN=middle").days((int) left).signedBy(root);
      assertThat(days(List.of(root), member(middle), middle)).containsExactly(left, 900L);
      assertThat(days(List.of(root, middle), member(middle))).containsExactly(left, left);
    }
  }

  @Test
  void of_two_roots_the_one_in_use_counts() throws IOException {
    assertThat(days(List.of(root, old), member(old))).containsExactly(2L, 2L);
    assertThat(days(List.of(old, root), member(root), old)).containsExactly(365L, 900L);
  }

  @Test
  void a_root_with_the_same_key_counts_as_renewed_once_it_is_trusted() throws IOException {
    var renewed = authority("CN=root").keys(old.keys()).days(900).selfSigned();
    assertThat(days(List.of(old, renewed), member(old), old)).containsExactly(365L, 900L);
    assertThat(days(List.of(old), member(old), renewed)).containsExactly(2L, 2L);
  }

  @Test
  void a_file_of_unrelated_authorities_lasts_as_long_as_its_last_one() throws IOException {
    var middle = authority("CN=middle").days(3).signedBy(authority("CN=public").selfSigned());
    assertThat(days(List.of(old, root), member(middle), middle)).containsExactly(3L, 900L);
  }
}
