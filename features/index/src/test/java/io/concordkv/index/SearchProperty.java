package io.concordkv.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.concordkv.proto.v1.HitOrder;
import io.concordkv.proto.v1.SearchHit;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Repetitions;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the pages of random searches with a filtered and sorted list.
@Tag("scaled")
final class SearchProperty {
  @TempDir Path directory;

  @Test
  void the_pages_have_each_matching_key_once_and_in_order() {
    RareCases.check(
        Repetitions.of(3, 40),
        (gen, cases) -> {
          try (var shards = new ModelShards(gen, directory, 70)) {
            for (int i = 0; i < 60; i++) {
              search(gen, shards, cases);
            }
          }
        });
  }

  private static void search(Gen gen, ModelShards shards, RareCases cases) {
    var query = ModelQuery.draw(gen);
    var request =
        SearchRequest.newBuilder()
            .setQuery(query.message())
            .setCount(true)
            .setLimit(gen.oneOf(7, 20, 60))
            .setKeysOnly(!gen.oneIn(5));
    var nearest = gen.oneIn(8) ? ModelItem.drawPlace(gen) : null;
    Comparator<ModelItem> order = (_, _) -> 0;
    if (nearest != null) {
      request.addOrderBuilder().setField("place").setNearest(nearest);
    } else {
      for (int i = gen.below(3); i > 0; i--) {
        order = order.thenComparing(order(gen, query.zone(), request.addOrderBuilder()));
      }
    }
    boolean byScore = request.getOrderCount() == 0 && !query.message().getText().isEmpty();
    var expected = shards.matching(query).stream().sorted(order).map(ModelItem::key).toList();

    var hits = new ArrayList<SearchHit>();
    do {
      var page = shards.search(request.build(), query.readable());
      assertThat(page.getCount()).as(request::toString).isEqualTo(expected.size());
      hits.addAll(page.getHitsList());
      request.setAfter(page.getNext());
      boolean more = !page.getNext().isEmpty();
      assertThat(more).as(request::toString).isEqualTo(hits.size() < expected.size());
      cases.cover("a page ends at its size", more && page.getHitsCount() < request.getLimit());
      cases.cover("the last page is full", !more && page.getHitsCount() == request.getLimit());
      cases.cover("several pages by score", more && byScore);
      cases.cover("several pages by distance", more && nearest != null);
    } while (!request.getAfter().isEmpty());

    var keys = hits.stream().map(SearchedPairs::key);
    assertThat((byScore || nearest != null ? keys.sorted() : keys).toList())
        .as(request::toString)
        .isEqualTo(expected);
    assertThat(hits.reversed().stream().map(SearchHit::getScore).toList()).isSorted();
    assertThat(hits.stream().map(SearchHit::getMeters).toList()).isSorted();
    if (nearest != null) {
      hits.forEach(hit ->
          assertThat(hit.getMeters())
              .isCloseTo(shards.item(hit.getKv().getKey()).metersFrom(nearest), within(10.0)));
    }
  }

  private static Comparator<ModelItem> order(Gen gen, ZoneId zone, HitOrder.Builder out) {
    out.setDescending(gen.flag());
    return switch (gen.weighted(2, 3, 2, 1)) {
      case 0 -> by(out.setField("tag"), ModelItem::tags);
      case 1 -> by(out.setField("size.n"), ModelItem::numbers);
      case 2 -> by(out.setField("at"), item -> item.instants(zone));
      default -> by(out.setField("$key"), item -> List.of(item.key()));
    };
  }

  /// An item's first value in the direction of the order counts. Items without a value come last.
  private static <T extends Comparable<T>> Comparator<ModelItem> by(
      HitOrder.Builder order, Function<ModelItem, List<T>> values) {
    Comparator<T> direction =
        order.getDescending() ? Comparator.reverseOrder() : Comparator.naturalOrder();
    return (one, other) -> {
      var left = values.apply(one);
      var right = values.apply(other);
      return left.isEmpty() || right.isEmpty()
          ? Boolean.compare(left.isEmpty(), right.isEmpty())
          : direction.compare(Collections.min(left, direction), Collections.min(right, direction));
    };
  }
}
