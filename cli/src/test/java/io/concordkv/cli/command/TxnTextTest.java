package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.text.GoDurations;
import io.concordkv.proto.etcdserverpb.Compare.CompareResult;
import io.concordkv.proto.etcdserverpb.Compare.CompareTarget;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TxnTextTest {
  @Test
  void comparisons_name_their_target_and_operator() {
    var compare = TxnText.comparison("mod(\"a b\") > \"7\"");
    assertThat(compare.getKey()).isEqualTo(ByteString.copyFromUtf8("a b"));
    assertThat(compare.getTarget()).isEqualTo(CompareTarget.MOD);
    assertThat(compare.getResult()).isEqualTo(CompareResult.GREATER);
    assertThat(compare.getModRevision()).isEqualTo(7);
    assertThat(TxnText.comparison("lease(\"a\") != \"1f\"").getLease()).isEqualTo(31);
    assertThatThrownBy(() -> TxnText.comparison("size(\"a\") = \"1\""))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining("unknown target size");
  }

  @Test
  void quotes_and_escapes_are_those_of_etcdctl() {
    assertThat(value("put v \"a\\nb\"")).isEqualTo(ByteString.copyFromUtf8("a\nb"));
    assertThat(value("put j {\"a\":1}")).isEqualTo(ByteString.copyFromUtf8("{\"a\":1}"));
    assertThat(value("put w C:\\dir\\new")).isEqualTo(ByteString.copyFromUtf8("C:\\dir\\new"));
    assertThat(value("put f @/etc/hostname")).isEqualTo(ByteString.copyFromUtf8("@/etc/hostname"));
    assertThat(value("put b \"\\xff\"")).isEqualTo(ByteString.copyFrom(new byte[] {-1}));
    var compare = TxnText.comparison("value(\"\\x00 \\\"\") = \"\\377\"");
    assertThat(compare.getKey()).isEqualTo(ByteString.copyFromUtf8("\0 \""));
    assertThat(compare.getValue()).isEqualTo(ByteString.copyFrom(new byte[] {-1}));
  }

  private static ByteString value(String line) {
    return TxnText.operation(line).getRequestPut().getValue();
  }

  @Test
  void long_values_are_compared() {
    var value = "\\\\x".repeat(100_000);
    var compare = TxnText.comparison("value(\"k\") = \"" + value + "\"");
    assertThat(compare.getValue().size()).isEqualTo(200_000);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "value",
        "value(",
        "value(k) = \"1\"",
        "value(\"k\" = \"1\"",
        "value(\"k\")) = \"1\"",
        "value(\"k\") \"1\"",
        "value(\"k\") = 1",
        "value(\"k\") = \"1",
        "value(\"k\") = \"\\q\"",
        "value(\"k\") = \"1\" value(\"k\") = \"2\"",
        "value(\"k\") >= \"1\"",
        "mod(\"k\") = \"\""
      })
  void an_invalid_comparison_is_quoted_in_the_error(String line) {
    assertThatThrownBy(() -> TxnText.comparison(line))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining(line);
  }

  @Test
  void a_surplus_word_is_refused() {
    assertThatThrownBy(() -> TxnText.operation("put k hello world"))
        .hasMessageContaining("\"world\"");
    assertThatThrownBy(() -> TxnText.operation("get a b c")).isInstanceOf(CommandFailure.class);
    assertThatThrownBy(() -> TxnText.operation("del a b c")).isInstanceOf(CommandFailure.class);
  }

  @Test
  void operations_are_commands_with_their_options() {
    var range = TxnText.operation("get --prefix k --limit=3").getRequestRange();
    assertThat(range.getRangeEnd().toStringUtf8()).isEqualTo("l");
    assertThat(range.getLimit()).isEqualTo(3);
    assertThat(TxnText.operation("put k 'a b'").getRequestPut().getValue().toStringUtf8())
        .isEqualTo("a b");
    assertThatThrownBy(() -> TxnText.operation("put k")).isInstanceOf(CommandFailure.class);
    assertThatThrownBy(() -> TxnText.operation("get k --nope"))
        .hasMessageContaining("invalid txn request: get k --nope");
  }

  @Test
  void the_empty_prefix_starts_at_the_first_key() {
    assertThat(EncodedRange.of(List.of(""), true, false, "").key())
        .isEqualTo(ByteString.copyFrom(new byte[1]));
  }

  @Test
  void durations_have_the_format_of_go() {
    assertThat(GoDurations.parse("1m30s")).isEqualTo(Duration.ofSeconds(90));
    assertThat(GoDurations.parse("200ms")).isEqualTo(Duration.ofMillis(200));
    assertThat(GoDurations.parse("5")).isEqualTo(Duration.ofSeconds(5));
    assertThatThrownBy(() -> GoDurations.parse("5x")).hasMessageContaining("expected a duration");
  }
}
