package io.concordkv.series.points;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ConcordException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SeriesSelectorTest {
  private static boolean selects(String selector) {
    return new SeriesSelector(selector, List.of(), _ -> {})
        .matches(new SeriesName("up", Map.of("job", "api.1", "text", "a\nb")));
  }

  @Test
  void selectors_mean_the_same_as_in_prometheus() {
    assertThat(
            List.of(
                "",
                "up",
                " up { job = 'api.1', } ",
                "{'up'}",
                "{zone=''}",
                "{zone=~'a|'}",
                "{job=~'(db|api\\\\.1)'}",
                "{job=~`api.\\d`}",
                "{job!~'api'}",
                "{text=~'a.b'}",
                "{__name__=~'(?i)UP'}",
                "{__name__=~'(?i)UP|.*北京.*|[一-龥]|cn-서울|😀|Ế'}"))
        .allMatch(SeriesSelectorTest::selects);
    assertThat(
            List.of(
                "u",
                "{job!='api.1'}",
                "{job=~'pi.*'}",
                "{zone=~'.+'}",
                "{zone=~'a|b'}",
                "up{job='api.1',job='db'}"))
        .noneMatch(SeriesSelectorTest::selects);
  }

  @Test
  void a_list_of_values_needs_only_memory() {
    var list =
        IntStream.range(0, 20_000)
            .mapToObj(i -> "\\[fd00::%d\\]:9100|/users/{id}/%d|".formatted(i, i))
            .collect(Collectors.joining("", "(", "api\\.1)"));
    assertThat(selects("{job=~`" + list + "`}")).isTrue();
    assertThat(selects("{job!~`" + list + "`}")).isFalse();
    assertThatThrownBy(() -> selects("{job=~`" + list + ".*`}")).hasMessageContaining("a list");

    var reserved = new AtomicLong();
    var _ = new SeriesSelector("", SelectorText.parse("{a=~`" + list + "`}"), reserved::set);
    assertThat(reserved.get()).isGreaterThan(40_000 * 100L);
    var _ = new SeriesSelector("{a=`" + list + "`}", List.of(), reserved::set);
    assertThat(reserved.get()).isGreaterThan(list.length());
  }

  @Test
  void a_long_selector_gives_neither_many_conditions_nor_a_long_key() {
    assertThatThrownBy(() -> SelectorText.parse("{" + "a=b,".repeat(257) + "}"))
        .hasMessageContaining("256 conditions");
    assertThat(new SeriesSelector("a".repeat(100_000), List.of(), _ -> {}).span().key().length())
        .isLessThan(300);
  }

  @Test
  void each_name_has_a_text() {
    var name = new SeriesName("a b{", Map.of("x\"", "\\d\n\"}", "é", "'"));
    assertThat(SelectorText.series(SelectorText.of(name))).isEqualTo(name);
  }

  @Test
  void wrong_and_costly_selectors_are_refused() {
    for (var wrong :
        List.of(
            "up{",
            "up{a}",
            "up{a='b",
            "rate(up)",
            "{a=~'('}",
            "{a=~'(?i)[a-北]'}",
            "{a=~'(?i)ᲈ'}",
            "{a=~'((a{1000}){1000}){1000}'}",
            "{a=~'a{999}\\Q\\E{999}'}",
            "{a=~'(?i)\\x{1c80}'}",
            "{a=~'" + "(".repeat(500) + ")".repeat(500) + "'}")) {
      assertThatThrownBy(() -> selects(wrong)).as(wrong).isInstanceOf(ConcordException.class);
    }
  }

  @Test
  void the_deepest_permitted_expressions_fit_on_the_stack_of_a_virtual_thread() {
    for (var deep :
        List.of(
            ".?".repeat(1000),
            ".{0,1000}.{0,980}",
            "(.?){200}",
            "(".repeat(100) + ".{0,1000}" + ")*".repeat(100))) {
      assertThat(
              CompletableFuture.supplyAsync(
                      () -> selects("{job=~'" + deep + "'}"), Thread::startVirtualThread)
                  .join())
          .isTrue();
    }
  }
}
