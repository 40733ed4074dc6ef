package io.concordkv.edge.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.node.auth.PasswordHash;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PasswordHasherTest {
  private final PasswordHasher passwords = new PasswordHasher(4);

  private boolean check(String password, String hash) {
    var result = new CompletableFuture<Boolean>();
    passwords.check(
        bytes(password), new PasswordHash(Bytes.of(hash)), () -> false, result::complete);
    return result.join();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /// The hashes were made by golang.org/x/crypto/bcrypt.
  @ParameterizedTest
  @CsvSource({
    "'secret', '$2a$04$6fl2PYRdf52rqSFxiYZdqOix2k628RPV3H8KUmR1lRp3T3UkiyqEG'",
    "'pässwörd', '$2a$05$VGftv/E10FxyT6L5yT8GXObpoFwUkxuLEFXeOClKgZ8ZcD8JJXwaO'",
    "'a longer password with blanks and 0123456789',"
        + " '$2a$06$cuODmfsN6LZPQm3DS9X6TOKcMMscbp/tqMWwqm08r3N2/o.BPRNYq'",
  })
  void hashes_of_etcd_are_accepted(String password, String hash) {
    assertThat(check(password, hash)).isTrue();
    assertThat(check(password + "x", hash)).isFalse();
    assertThat(check("", hash)).isFalse();
  }

  @Test
  void a_text_that_is_no_hash_matches_no_password() {
    assertThat(check("not-a-hash", "not-a-hash")).isFalse();
    assertThat(check("", "")).isFalse();
    assertThat(check("", "$2a$04$012345678901234567890u....")).isFalse();
  }

  @Test
  void an_empty_password_never_matches() {
    var hash = new CompletableFuture<PasswordHash>();
    passwords.hash(bytes(""), () -> false, hash::complete);

    assertThat(check("", hash.join().text().toUtf8())).isFalse();
  }

  @Test
  void a_password_is_hashed_and_overwritten() {
    var password = bytes("secret");
    var hash = new CompletableFuture<PasswordHash>();
    passwords.hash(password, () -> false, hash::complete);

    assertThat(hash.join().text().toUtf8()).startsWith("$2a$04$").hasSize(60);
    assertThat(password).containsOnly(0);
    assertThat(check("secret", hash.join().text().toUtf8())).isTrue();
  }

  @Test
  void a_failure_on_a_worker_reaches_the_caller() {
    var failure = new CompletableFuture<RuntimeException>();
    passwords
        .onFailure(failure::complete)
        .reject(
            bytes("x"),
            () -> false,
            () -> {
              throw new IllegalStateException("the key cannot sign");
            });
    assertThat(failure.join()).hasMessage("the key cannot sign");
  }

  @Test
  void an_unknown_user_costs_as_much_as_a_wrong_password() {
    var done = new CompletableFuture<Boolean>();
    passwords.reject(bytes("x"), () -> false, () -> done.complete(true));
    assertThat(done.join()).isTrue();
  }

  @Test
  void the_next_password_of_a_user_has_its_id_and_a_new_salt() {
    var first = hashAfter(PasswordHash.NONE);
    var next = hashAfter(first);
    assertThat(next.userId()).hasSize(8).isEqualTo(first.userId());
    assertThat(next).isNotEqualTo(first);
    assertThat(check("secret", next.text().toUtf8())).isTrue();
    assertThat(hashAfter(PasswordHash.EXTERNAL).userId()).isNotEqualTo(first.userId());
  }

  private PasswordHash hashAfter(PasswordHash previous) {
    var hash = new CompletableFuture<PasswordHash>();
    passwords.hashAfter(previous, bytes("secret"), () -> false, hash::complete);
    return hash.join();
  }
}
