package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// A copy of the users keeps the deletions that revoke the tokens of external users.
final class AuthCopyTest {
  private final AuthCopy copy =
      new AuthCopy(
          true, 5, List.of(), List.of(), new TreeMap<>(Map.of("idp/ann", 7L, "idp/bob", 9L)));

  @Test
  void deleted_users_survive_the_encoding_and_the_changes_of_a_restore() {
    var out = new ByteWriter();
    copy.encode(out);
    assertThat(AuthCopy.decode(new ByteReader(out.finish()))).isEqualTo(copy);
    assertThat(copy.at(6).withoutSharded().deleted()).isEqualTo(copy.deleted());
  }

  @Test
  void the_row_of_a_deleted_user_is_checked_and_counts_as_that_of_a_user() {
    var key = StoredAuth.DELETED.plus(Bytes.of("idp/ann"));
    StoredAuth.check(key, new ByteWriter().varint(1L << 40).finish());
    assertThatThrownBy(() -> StoredAuth.check(key, Bytes.EMPTY))
        .isInstanceOf(CorruptionError.class);
    assertThat(StoredAuth.isUserOrRole(key)).isTrue();
    assertThat(StoredAuth.describe(key)).isEqualTo("deleted user idp/ann");
  }
}
