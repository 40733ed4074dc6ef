package io.concordkv.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.AggregateRow;
import io.concordkv.proto.v1.FieldGrouping;
import io.concordkv.proto.v1.GroupMeasure;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Repetitions;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares random aggregations with groups of a list, and their measures with decimal arithmetic.
@Tag("scaled")
@Tag("heavy")
final class AggregateProperty {
  private static final String MISSING = "missing";

  /// Percentiles of more values come from a sketch.
  private static final int EXACT_VALUES = 256;

  @TempDir Path directory;

  @Test
  void groups_and_measures_are_those_of_the_model() {
    RareCases.check(
        Repetitions.of(3, 40),
        (gen, cases) -> {
          try (var shards = new ModelShards(gen, directory, gen.seed() % 3 == 1 ? 750 : 60)) {
            for (int i = 0; i < 30; i++) {
              aggregate(gen, shards, cases);
            }
          }
        });
  }

  private static void aggregate(Gen gen, ModelShards shards, RareCases cases) {
    var query = ModelQuery.draw(gen);
    var request = AggregateRequest.newBuilder().setQuery(query.message());
    int percent = gen.oneOf(0, 10, 50, 75, 100);
    request.addMeasuresBuilder();
    for (var function :
        EnumSet.range(GroupMeasure.Function.COUNT, GroupMeasure.Function.PERCENTILE)) {
      request
          .addMeasuresBuilder()
          .setFunction(function)
          .setField("size.n")
          .setPercent(function == GroupMeasure.Function.PERCENTILE ? percent : 0);
    }
    Map<List<String>, List<ModelItem>> groups = Map.of(List.of(), shards.matching(query));
    for (int i = gen.below(3); i > 0; i--) {
      groups = divide(groups, axis(gen, query.zone(), request.addByBuilder()));
    }

    var rows = shards.aggregate(request.build(), 1, query.readable()).getRowsList();

    assertThat(rows.size()).as(request::toString).isEqualTo(groups.size());
    assertThat(rows.stream().map(AggregateProperty::names).collect(Collectors.toSet()))
        .as(request::toString)
        .isEqualTo(groups.keySet());
    for (var row : rows) {
      var items = Objects.requireNonNull(groups.get(names(row)));
      var numbers = items.stream().flatMap(item -> item.numbers().stream()).sorted().toList();
      assertThat(row.getValuesList().subList(0, 2))
          .as(request::toString)
          .isEqualTo(List.of((double) items.size(), (double) numbers.size()));
      checkMeasures(row, numbers, percent);
      cases.cover("a group without values", numbers.isEmpty());
      cases.cover(
          "a sketch of exact parts",
          numbers.size() > EXACT_VALUES && numbers.size() < 1.6 * EXACT_VALUES);
      cases.cover("merged sketches", numbers.size() > 2 * EXACT_VALUES);
    }

    int sign = gen.oneOf(-1, 0, 1);
    int slices = request.getByCount() == 0 ? 1 : gen.between(1, 3);
    var top =
        shards.aggregate(request.setOrderBy(sign).setLimit(3).build(), slices, query.readable());
    assertThat(top.getGroups()).isEqualTo(rows.size());
    assertThat(top.getRowsList())
        .isEqualTo(
            rows.stream()
                .sorted(Comparator.comparingDouble(row -> sign * row.getValues(0)))
                .limit(3)
                .toList());
    cases.cover("the top groups of several slices", slices > 1 && rows.size() > 3);
  }

  private static List<String> names(AggregateRow row) {
    return row.getGroupList().stream()
        .map(each -> each.getMissing() ? MISSING : each.getText())
        .toList();
  }

  private static void checkMeasures(AggregateRow row, List<BigDecimal> sorted, int percent) {
    if (sorted.isEmpty()) {
      assertThat(row.getValuesList().subList(2, 7)).containsOnly(Double.NaN);
      return;
    }
    var sum = sorted.stream().reduce(BigDecimal.ZERO, BigDecimal::add);
    IntFunction<BigDecimal> exact =
        at -> new BigDecimal(row.getExactOrDefault(at, Double.toString(row.getValues(at))));
    assertThat(exact.apply(2)).as("sum").isEqualByComparingTo(sum);
    assertThat(exact.apply(3)).as("minimum").isEqualByComparingTo(sorted.getFirst());
    assertThat(exact.apply(4)).as("maximum").isEqualByComparingTo(sorted.getLast());
    double average = sum.doubleValue() / sorted.size();
    assertThat(row.getValues(5)).as("average").isCloseTo(average, within(2 * Math.ulp(average)));
    double percentile =
        sorted.get(Math.max(1, Math.ceilDiv(percent * sorted.size(), 100)) - 1).doubleValue();
    assertThat(row.getValues(6))
        .as("percentile")
        .isCloseTo(
            percentile, within(sorted.size() > EXACT_VALUES ? Math.abs(percentile) / 100 : 0));
  }

  /// An item with several values counts once in the group of each.
  private static Map<List<String>, List<ModelItem>> divide(
      Map<List<String>, List<ModelItem>> groups, Function<ModelItem, Stream<String>> axis) {
    var divided = new HashMap<List<String>, List<ModelItem>>();
    groups.forEach((group, items) -> {
      for (var item : items) {
        var names = axis.apply(item).distinct().toList();
        for (var name : names.isEmpty() ? List.of(MISSING) : names) {
          divided
              .computeIfAbsent(
                  Stream.concat(group.stream(), Stream.of(name)).toList(), _ -> new ArrayList<>())
              .add(item);
        }
      }
    });
    return divided;
  }

  private static Function<ModelItem, Stream<String>> axis(
      Gen gen, ZoneId zone, FieldGrouping.Builder out) {
    return switch (out.setField(gen.oneOf("tag", "size.n", "at", "at")).getField()) {
      case "tag" -> item -> item.tags().stream();
      case "size.n" -> item -> item.numbers().stream().map(BigDecimal::toPlainString);
      default -> {
        var unit = out.setUnitValue(gen.below(8)).getUnit();
        yield item ->
            item.instants(zone).stream()
                .map(time ->
                    DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
                        start(LocalDateTime.ofInstant(time, zone), unit).atZone(zone)));
      }
    };
  }

  private static LocalDateTime start(LocalDateTime time, FieldGrouping.Unit unit) {
    var day = time.toLocalDate().atStartOfDay();
    return switch (unit) {
      case NONE, UNRECOGNIZED -> time;
      case MINUTE -> day.withHour(time.getHour()).withMinute(time.getMinute());
      case HOUR -> day.withHour(time.getHour());
      case DAY -> day;
      case WEEK -> day.minusDays(day.getDayOfWeek().getValue() - 1L);
      case MONTH -> day.withDayOfMonth(1);
      case QUARTER -> day.withDayOfMonth(1).minusMonths((day.getMonthValue() - 1) % 3);
      case YEAR -> day.withDayOfMonth(1).withMonth(1);
    };
  }

  @Test
  void a_number_belongs_to_the_interval_that_decimal_arithmetic_gives() {
    for (var width : Stream.of("0.1", "0.25", "0.3", "7").map(BigDecimal::new).toList()) {
      var axis =
          new GroupAxis(
              ModelItem.SCHEMA,
              FieldGrouping.newBuilder()
                  .setField("size.n")
                  .setInterval(width.doubleValue())
                  .build(),
              ZoneOffset.UTC);
      for (int hundredths = -1500; hundredths <= 1500; hundredths += 5) {
        var number = BigDecimal.valueOf(hundredths, 2);
        var name = axis.name(OrderedBytes.of(axis.group(OrderedNumbers.of(number.doubleValue()))));
        assertThat(new BigDecimal(name))
            .as("%s by %s", number, width)
            .isEqualByComparingTo(number.divide(width, 0, RoundingMode.FLOOR).multiply(width));
      }
    }
  }
}
