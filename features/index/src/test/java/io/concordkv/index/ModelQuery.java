package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.testkit.Gen;
import java.math.BigDecimal;
import java.time.ZoneId;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A random query, with its meaning as a predicate.
///
/// @param readable the keys that its user may read; null: all
record ModelQuery(
    IndexQuery message,
    ZoneId zone,
    @Nullable List<TermRange> readable,
    Predicate<ModelItem> matches) {
  static ModelQuery draw(Gen gen) {
    var zone = ZoneId.of(gen.oneOf("UTC", "Europe/Paris", "Asia/Kolkata", "America/New_York"));
    var prefix = gen.oneIn(5) ? "k1" : "";
    var query =
        IndexQuery.newBuilder()
            .setTimeZone(zone.getId().replace("UTC", ""))
            .setPrefix(ByteString.copyFromUtf8(prefix));
    Predicate<ModelItem> matches = item -> item.key().startsWith(prefix);
    for (int i = gen.weighted(2, 6, 1); i > 0; i--) {
      matches = matches.and(condition(gen, zone, query.addWhereBuilder()));
    }
    if (gen.oneIn(4)) {
      matches = matches.and(text(gen, query));
    }
    if (!gen.oneIn(4)) {
      return new ModelQuery(query.build(), zone, null, matches);
    }
    var readable =
        List.of(new TermRange(Bytes.of("k1"), Bytes.of("k3")), new TermRange(Bytes.of("k5"), null));
    return new ModelQuery(
        query.build(), zone, readable, matches.and(item -> item.key().matches("k[125-9].*")));
  }

  private static Predicate<ModelItem> text(Gen gen, IndexQuery.Builder query) {
    var one = gen.oneOf(ModelItem.WORDS);
    var other = gen.oneOf(ModelItem.WORDS);
    var meanings = new TreeMap<String, Predicate<List<String>>>();
    meanings.put(one + " " + other, words -> words.contains(one) && words.contains(other));
    meanings.put(one + " | " + other, words -> words.contains(one) || words.contains(other));
    meanings.put(one + " -" + other, words -> words.contains(one) && !words.contains(other));
    meanings.put(
        '"' + one + " " + other + '"',
        words -> Collections.indexOfSubList(words, List.of(one, other)) >= 0);
    meanings.put("RE*", words -> words.contains("red") || words.contains("reed"));
    meanings.put("blux~1", words -> words.contains("blue"));
    var chosen = gen.oneOf(List.copyOf(meanings.entrySet()));
    query.setText(chosen.getKey());
    return item -> chosen.getValue().test(item.words());
  }

  private static Predicate<ModelItem> condition(Gen gen, ZoneId zone, FieldCondition.Builder out) {
    Predicate<ModelItem> test =
        switch (gen.weighted(2, 4, 3, 1, 2, 1)) {
          case 0 ->
              comparison(gen, out.setField("tag"), ModelItem.TAGS, text -> text, ModelItem::tags);
          case 1 ->
              comparison(
                  gen,
                  out.setField("size.n"),
                  ModelItem.NUMBERS,
                  BigDecimal::new,
                  ModelItem::numbers);
          case 2 ->
              comparison(
                  gen,
                  out.setField("at"),
                  ModelItem.TIMES,
                  text -> ModelItem.instant(text, zone),
                  item -> item.instants(zone));
          case 3 -> {
            var start = gen.oneOf(ModelItem.TAGS);
            out.setField("tag").setStartsWith(start);
            yield item -> item.tags().stream().anyMatch(tag -> tag.startsWith(start));
          }
          case 4 -> area(gen, out.setField("place"));
          default ->
              condition(gen, zone, out.getEitherBuilder().addConditionsBuilder())
                  .or(condition(gen, zone, out.getEitherBuilder().addConditionsBuilder()));
        };
    return out.setNegated(gen.oneIn(4)).getNegated() ? test.negate() : test;
  }

  private static <T extends Comparable<T>> Predicate<ModelItem> comparison(
      Gen gen,
      FieldCondition.Builder out,
      List<?> pool,
      Function<String, T> parser,
      Function<ModelItem, List<T>> values) {
    int first = gen.below(pool.size());
    var lowText = pool.get(first).toString();
    var highText = pool.get(gen.between(first, pool.size() - 1)).toString();
    var low = parser.apply(lowText);
    var high = parser.apply(highText);
    Predicate<T> test =
        switch (gen.weighted(1, 2, 6)) {
          case 0 -> {
            out.setExists(true);
            yield _ -> true;
          }
          case 1 -> {
            out.getAnyOfBuilder().addValues(lowText).addValues(highText);
            yield value -> value.compareTo(low) == 0 || value.compareTo(high) == 0;
          }
          default -> {
            var lower = gen.oneOf("", "[", "(");
            var upper = lower.isEmpty() ? gen.oneOf("]", ")") : gen.oneOf("", "]", ")");
            out.getRangeBuilder()
                .setAtLeast(lower.equals("[") ? lowText : "")
                .setAbove(lower.equals("(") ? lowText : "")
                .setAtMost(upper.equals("]") ? highText : "")
                .setBelow(upper.equals(")") ? highText : "");
            yield value ->
                (lower.isEmpty() || value.compareTo(low) >= (lower.equals("[") ? 0 : 1))
                    && (upper.isEmpty() || high.compareTo(value) >= (upper.equals("]") ? 0 : 1));
          }
        };
    return item -> values.apply(item).stream().anyMatch(test);
  }

  private static Predicate<ModelItem> area(Gen gen, FieldCondition.Builder out) {
    var point = ModelItem.drawPlace(gen);
    if (gen.oneIn(3)) {
      out.getCircleBuilder().setCenter(point).setMeters(280_000);
      return item -> item.metersFrom(point) < 280_000;
    }
    double south = point.getLat() - 1.5;
    double north = south + 4;
    double west = point.getLon() - 0.5;
    double east = ModelItem.drawPlace(gen).getLon() + 0.4;
    if (west < east && east - west < 10 && gen.flag()) {
      var ring =
          List.of(
              List.of(west, south),
              List.of(east, south),
              List.of(east, north),
              List.of(west, north),
              List.of(west, south));
      out.setPolygon("{\"type\":\"Polygon\",\"coordinates\":[" + ring + "]}");
    } else {
      out.getBoxBuilder().setSouth(south).setNorth(north).setWest(west).setEast(east);
    }
    return item ->
        Stream.ofNullable(item.place())
            .anyMatch(at ->
                at.getLat() > south
                    && at.getLat() < north
                    && (west < east
                        ? at.getLon() > west && at.getLon() < east
                        : at.getLon() > west || at.getLon() < east));
  }
}
