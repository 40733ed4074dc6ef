package io.concordkv.client.index;

import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.GeoPoint;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.SearchResponse;
import java.time.ZoneId;
import java.util.List;
import java.util.function.Consumer;

/// A search. It is immutable: each method returns a new one.
public record IndexSearch(SearchRequest request) {
  /// All keys of the index.
  public static IndexSearch all() {
    return text("");
  }

  /// The keys with these words, the best match first. The text may come from an end user.
  public static IndexSearch text(String text) {
    return new IndexSearch(
        SearchRequest.newBuilder().setQuery(IndexQuery.newBuilder().setText(text)).build());
  }

  /// Adds filters to those of earlier calls.
  ///
  /// @param conditions from [FieldConditions]; all must hold
  public IndexSearch where(FieldCondition... conditions) {
    return with(next -> next.getQueryBuilder().addAllWhere(List.of(conditions)));
  }

  /// Only keys with this prefix.
  public IndexSearch prefix(String prefix) {
    return with(next -> next.getQueryBuilder().setPrefix(Utf8Text.encode(prefix)));
  }

  /// The zone of all times without an offset, in conditions and in values. UTC by default.
  public IndexSearch timeZone(ZoneId zone) {
    return with(next -> next.getQueryBuilder().setTimeZone(zone.getId()));
  }

  /// Needs no quorum, and may miss the latest writes.
  public IndexSearch serializable() {
    return with(next -> next.getQueryBuilder().setSerializable(true));
  }

  /// Adds an order: a field, `$key` or `$score`.
  public IndexSearch orderBy(String field) {
    return with(next -> next.addOrderBuilder().setField(field));
  }

  /// Adds a descending order: a field, `$key` or `$score`.
  public IndexSearch orderByDescending(String field) {
    return with(next -> next.addOrderBuilder().setField(field).setDescending(true));
  }

  /// Adds an order by the distance from a point.
  public IndexSearch nearest(String field, double lat, double lon) {
    return with(next ->
        next.addOrderBuilder()
            .setField(field)
            .setNearest(GeoPoint.newBuilder().setLat(lat).setLon(lon)));
  }

  /// The size of a page: at most 1,000, and 10 by default. A page of large values may end earlier.
  public IndexSearch limit(int hits) {
    return with(next -> next.setLimit(hits));
  }

  /// Selects the page after `previous`, whose field `next` must not be empty.
  public IndexSearch after(SearchResponse previous) {
    return with(next -> next.setAfter(previous.getNext()));
  }

  /// Adds the matching passages to each hit.
  public IndexSearch highlight() {
    return with(next -> next.setHighlight(true));
  }

  /// Adds the declared fields to each hit.
  public IndexSearch withFields() {
    return with(next -> next.setFields(true));
  }

  /// Adds the number of all matching keys.
  public IndexSearch withCount() {
    return with(next -> next.setCount(true));
  }

  /// Omits the values from the hits.
  public IndexSearch keysOnly() {
    return with(next -> next.setKeysOnly(true));
  }

  private IndexSearch with(Consumer<SearchRequest.Builder> change) {
    var next = request.toBuilder();
    change.accept(next);
    return new IndexSearch(next.build());
  }
}
