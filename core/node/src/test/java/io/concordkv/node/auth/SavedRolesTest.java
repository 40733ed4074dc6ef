package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A role counts as the saved one only through a user who is proven to be the same.
final class SavedRolesTest {
  /// A password is `none`, `external`, `plain…` for a text of another format, or two letters: one
  /// for the start of the salt, and one for the rest of the hash.
  private static AuthCopy with(String description) {
    var words = description.split(" ", -1);
    var password =
        switch (words[1]) {
          case "none" -> PasswordHash.NONE;
          case "external" -> PasswordHash.EXTERNAL;
          case "plain1", "plain2" -> new PasswordHash(Bytes.of(words[1]));
          default ->
              new PasswordHash(
                  Bytes.of(
                      "$2a$04$"
                          + words[1].substring(0, 1).repeat(8)
                          + words[1].substring(1).repeat(45)));
        };
    var user =
        AuthUser.withoutLogins(words[0], password, false, List.of("r"), Long.parseLong(words[2]));
    return AuthCopy.withoutDeletions(true, 9, List.of(user), List.of());
  }

  @ParameterizedTest
  @CsvSource({
    // present and saved user with password and revision, same cluster, same role
    "ann ab 2, ann ab 3, false, true",
    "ann ab 2, ann ac 3, false, true",
    "ann ab 2, ann cb 2, true, false",
    "ann ab 2, bob ab 2, true, false",
    "ann ab 2, ann none 2, true, false",
    "ann plain1 2, ann plain1 3, false, true",
    "ann plain1 2, ann plain2 2, true, false",
    "ann none 2, ann none 2, true, true",
    "ann none 2, ann none 2, false, false",
    "ann none 3, ann none 2, true, false",
    "ann none 0, ann none 0, true, false",
    "ann none 2, ann external 2, true, false",
    "ann external 2, ann external 2, true, true",
    "ann external 2, ann external 2, false, false",
    "ann external 3, ann external 2, true, false",
  })
  void a_name_alone_proves_nothing(
      String present, String saved, boolean sameCluster, boolean same) {
    var roles = new SavedRoles(with(present), with(saved), sameCluster);
    assertThat(roles.isSame("r")).isEqualTo(same);
    assertThat(roles.isSame("other")).isFalse();
  }
}
