package io.concordkv.member.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CommandWordsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--data-dir=new --pre-vote dir",
        "--data-dir new dir --pre-vote",
        "dir -data-dir new -pre-vote",
        "--data-dir=old --pre-vote --data-dir new -- dir",
        "--pre-vote=true dir --data-dir=new",
      })
  void flags_stand_anywhere_with_a_space_or_an_equals_sign(String words) {
    var parsed = CommandWords.ofServer(List.of(words.split(" ")));
    assertThat(parsed.operands()).containsExactly("dir");
    assertThat(parsed.flags()).isEqualTo(Map.of("data-dir", "new", "pre-vote", "true"));
  }

  @Test
  void a_flag_without_its_value_is_refused() {
    assertThatThrownBy(() -> CommandWords.ofServer(List.of("dir", "--data-dir")))
        .hasMessage("flag --data-dir needs a value");
  }
}
