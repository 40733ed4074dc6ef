package io.concordkv.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PasswordFreeHistoryTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "get a --user root:secret",
        "get a --user='root:secret'",
        "--password secret get a",
        "--password=secret get a",
        "get a --auth-jwt-token=secret",
        "user add alice:secret",
        "USER --hex add -w json alice:secret",
        "concord user add 'alice:secret",
        "user add alice --new-user-password secret",
        "make-mirror --dest-user=root:secret host:2379",
        "make-mirror --dest-password secret host:2379",
        "migrate from-etcd --to-user=root:secret",
        "migrate from-etcd --to-password secret",
        "keyspace alter a --root-password=secret",
        "put a b\nuser add alice:secret\nget a"
      })
  void lines_with_a_password_are_left_out(String line) {
    assertThat(kept(line)).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"put a:b c", "user add alice", "get a --user root", "user get a:b"})
  void other_lines_are_kept(String line) {
    assertThat(kept(line)).isEqualTo(1);
  }

  private static int kept(String line) {
    var history = new PasswordFreeHistory();
    history.add(Instant.EPOCH, line);
    return history.size();
  }

  @Test
  void an_empty_line_has_no_password() {
    assertThat(PasswordFreeHistory.hasPassword("")).isFalse();
  }
}
