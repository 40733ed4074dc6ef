package io.concordkv.cli.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.index.FieldConditions;
import io.concordkv.client.index.IndexAggregation;
import io.concordkv.client.index.IndexClient;
import io.concordkv.client.index.IndexFields;
import io.concordkv.client.index.IndexSearch;
import io.concordkv.proto.v1.FieldGrouping;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Writes random items, and compares queries with a scan of a map.
final class ModelledItems {
  private static final List<String> WORDS = List.of("red", "green", "blue", "large", "small");
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  private final Random random;
  private final SortedMap<String, Item> items = new TreeMap<>();

  private record Item(
      String key,
      String about,
      List<String> tags,
      @Nullable Integer price,
      long millis,
      double lat,
      double lon) {
    String json() {
      return "{\"about\":\"%s\",\"tags\":%s,\"offer\":{\"price\":%s},\"at\":%s,\"place\":{\"lat\":%s,\"lon\":%s}}"
          .formatted(
              about,
              tags.stream().map(each -> '"' + each + '"').toList(),
              price,
              "\"" + Instant.ofEpochMilli(millis) + "\"",
              lat,
              lon);
    }

    /// From the point where the equator meets the date line.
    double meters() {
      return 6_371_008.77
          * Math.acos(-Math.cos(Math.toRadians(lat)) * Math.cos(Math.toRadians(lon)));
    }
  }

  private record Filter(IndexSearch search, Predicate<Item> test) {}

  ModelledItems(long seed) {
    random = new Random(seed);
  }

  static void declare(ConcordClient client) {
    client
        .index("items")
        .create(
            "item/",
            IndexFields.text("about"),
            IndexFields.keyword("tags"),
            IndexFields.number("offer.price"),
            IndexFields.time("at"),
            IndexFields.geo("place"));
  }

  private String word() {
    return WORDS.get(random.nextInt(WORDS.size()));
  }

  /// Puts and deletes in one transaction, and now and then deletes a range.
  void write(ConcordClient client, String keyspace, int count) {
    var written = random.ints(0, 200).distinct().limit(count).mapToObj(this::item).toList();
    if (random.nextInt(4) == 0) {
      var prefix = "item/" + random.nextInt(2, 20);
      deletePrefix(client, prefix);
      items.keySet().removeIf(key -> key.startsWith(prefix));
    }
    client.transact(tx -> {
      written.stream().skip(1).forEach(each -> tx.in(keyspace).put(each.key, each.json()));
      tx.in(keyspace).delete(written.getFirst().key);
      tx.in(keyspace).put("other", written.getFirst().json());
      return null;
    });
    written.forEach(each -> items.put(each.key, each));
    items.remove(written.getFirst().key);
  }

  /// A deletion over shards is not atomic, so its error asks the caller to repeat it.
  private static void deletePrefix(ConcordClient client, String prefix) {
    Eventually.holds(
        "all shards delete the prefix",
        Duration.ofSeconds(60),
        () -> {
          try {
            client.kv().deletePrefix(prefix);
            return true;
          } catch (ClientException.OutcomeUnknown _) {
            return false;
          }
        });
  }

  private Item item(int number) {
    return new Item(
        "item/" + number,
        word() + " " + word() + " " + word(),
        Stream.generate(this::word).limit(random.nextInt(3)).sorted().toList(),
        random.nextInt(5) == 0 ? null : random.nextInt(-50, 50),
        random.nextLong(-3 * DAY_MILLIS, 3 * DAY_MILLIS),
        random.nextDouble(-10, 10),
        (random.nextBoolean() ? 1 : -1) * random.nextDouble(170, 180));
  }

  private List<Filter> filters() {
    var first = word();
    var second = word();
    int price = random.nextInt(-50, 50);
    var all = IndexSearch.all();
    return List.of(
        new Filter(all, _ -> true),
        new Filter(all.prefix("item/1"), each -> each.key.startsWith("item/1")),
        new Filter(
            IndexSearch.text(first + " -" + second),
            each -> each.about.contains(first) && !each.about.contains(second)),
        new Filter(
            IndexSearch.text("\"" + first + " " + second + "\""),
            each -> each.about.contains(first + " " + second)),
        new Filter(
            IndexSearch.text("GRE* | smoll~1"), each -> each.about.matches(".*(green|small).*")),
        new Filter(
            all.where(FieldConditions.not(FieldConditions.is("tags", first))),
            each -> !each.tags.contains(first)),
        new Filter(
            all.where(FieldConditions.above("tags", first)),
            each -> each.tags.stream().anyMatch(tag -> tag.compareTo(first) > 0)),
        new Filter(
            all.where(
                FieldConditions.either(
                    FieldConditions.below("offer.price", price),
                    FieldConditions.atLeast("at", Instant.EPOCH))),
            each -> each.millis >= 0 || (each.price != null && each.price < price)),
        new Filter(
            all.where(FieldConditions.within("place", 0, 180, 700_000)),
            each -> each.meters() < 700_000),
        new Filter(
            all.where(FieldConditions.inBox("place", 0, 175, 10, -175)),
            each -> each.lat > 0 && Math.abs(each.lon) > 175),
        new Filter(
            all.where(
                FieldConditions.inPolygon(
                    "place",
                    "{\"type\":\"Polygon\",\"coordinates\":[[[170,0],[180,0],[180,10],[170,0]]]}")),
            each -> each.lat > 0 && each.lat < each.lon - 170));
  }

  /// @param round chooses the filter and the order
  void check(ConcordClient client, int round) {
    var index = client.index("items");
    var filters = filters();
    var filter = filters.get(round % filters.size());
    var search = filter.search.limit(40);
    var matches = items.values().stream().filter(filter.test).toList();
    assertThat(index.search(search.withCount()).getCount()).isEqualTo(matches.size());
    switch (round % 4) {
      case 0 ->
          checkOrder(
              index,
              search.orderByDescending("$key"),
              matches,
              Comparator.comparing(Item::key).reversed());
      case 1 ->
          checkOrder(
              index,
              search.orderByDescending("offer.price"),
              matches,
              Comparator.comparingInt(each -> each.price == null ? 100 : -each.price));
      case 2 ->
          checkOrder(
              index,
              search.orderBy("tags"),
              matches,
              Comparator.comparing(each -> each.tags.isEmpty() ? "z" : each.tags.getFirst()));
      default ->
          checkOrder(
              index,
              search.nearest("place", 0, 180),
              matches,
              Comparator.comparingDouble(Item::meters));
    }
    checkGroups(index, search, matches);
  }

  private static void checkOrder(
      IndexClient index, IndexSearch search, List<Item> matches, Comparator<Item> order) {
    assertThat(
            index
                .searchAll(search)
                .map(hit -> hit.getKv().getKey().concat(hit.getKv().getValue()).toStringUtf8()))
        .containsExactlyElementsOf(
            matches.stream().sorted(order).map(each -> each.key + each.json()).toList());
  }

  private static void checkGroups(IndexClient index, IndexSearch search, List<Item> matches) {
    var groups = new HashMap<String, List<Item>>();
    for (var item : matches) {
      for (var tag : item.tags.isEmpty() ? Set.of("") : Set.copyOf(item.tags)) {
        groups
            .computeIfAbsent(
                tag + Instant.ofEpochMilli(item.millis).truncatedTo(ChronoUnit.DAYS),
                _ -> new ArrayList<>())
            .add(item);
      }
    }
    var rows =
        index
            .aggregate(
                IndexAggregation.of(search)
                    .groupBy("tags")
                    .groupBy("at", FieldGrouping.Unit.DAY, ZoneOffset.UTC)
                    .count()
                    .sum("offer.price")
                    .min("offer.price")
                    .max("offer.price")
                    .percentile("offer.price", 50))
            .getRowsList();
    assertThat(rows).hasSize(groups.size());
    for (var row : rows) {
      var group =
          groups.getOrDefault(row.getGroup(0).getText() + row.getGroup(1).getText(), List.of());
      var prices =
          group.stream()
              .flatMap(each -> Stream.ofNullable(each.price))
              .mapToDouble(each -> each)
              .sorted()
              .toArray();
      assertThat(row.getValues(0)).isEqualTo(group.size());
      if (prices.length == 0) {
        assertThat(row.getValues(1)).isNaN();
      } else {
        double median = prices[(prices.length - 1) / 2];
        assertThat(row.getValuesList().subList(1, 4))
            .containsExactly(Arrays.stream(prices).sum(), prices[0], prices[prices.length - 1]);
        assertThat(row.getValues(4)).isCloseTo(median, within(Math.abs(median) / 100));
      }
    }
  }
}
