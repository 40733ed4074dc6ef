package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.HitPosition;
import io.concordkv.proto.v1.SearchHit;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.SearchResponse;
import io.concordkv.proto.v1.ShardQueryResponse;
import io.concordkv.proto.v1.WordCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/// Merges the hits of all shards into one page, and completes them with their pairs.
public final class MergedHits {
  /// Overhead of a position, of a hit, and of a value in it.
  private static final int OBJECT_BYTES = 200;

  /// The values of a page take this part of the memory for queries. They are copied several times.
  private static final int PAGES_IN_MEMORY = 24;

  private static final long MAX_PAGE_BYTES = 32 << 20;

  private final IndexSchema schema;
  private final SearchRequest request;
  private final HitOrdering ordering;
  private final QueryAllowance allowance;
  private final List<Found> best = new ArrayList<>();
  private final Map<ByteString, KeyValue> pairs = new HashMap<>();
  private long reservedBytes;
  private long count;
  private boolean more;
  private WordCounts words = WordCounts.getDefaultInstance();

  private record Found(long shard, HitPosition position, int valueBytes) {}

  public MergedHits(IndexSchema schema, SearchRequest request, QueryAllowance allowance) {
    this.schema = schema;
    this.request = request;
    this.allowance = allowance;
    ordering = new HitOrdering(schema, request);
  }

  /// Whether several shards must first add up their counts of words, so that their scores compare.
  public boolean needsWords() {
    return ordering.hasScore()
        && request.getAfter().isEmpty()
        && !request.getQuery().getText().isBlank();
  }

  /// Adds the counts of one shard.
  public void addWords(WordCounts part) {
    var sum = part.toBuilder();
    for (int i = 0; i < words.getCountsCount(); i++) {
      sum.setCounts(i, sum.getCounts(i) + words.getCounts(i));
    }
    words = sum.build();
  }

  /// The request for each shard, with the added counts.
  public SearchRequest shardRequest() {
    return words.getCountsCount() == 0
        ? request
        : request.toBuilder()
            .setAfter(ordering.cursor(HitPosition.getDefaultInstance(), words))
            .build();
  }

  public void add(long shard, ShardQueryResponse answer) {
    count += answer.getCount();
    words = answer.getWords();
    for (int i = 0; i < answer.getHitsCount(); i++) {
      best.add(
          new Found(
              shard,
              answer.getHits(i),
              i < answer.getValueBytesCount() ? answer.getValueBytes(i) : 0));
    }
    best.sort(Comparator.comparing(Found::position, ordering::compare));
    if (best.size() > ordering.limit()) {
      more = true;
      best.subList(ordering.limit(), best.size()).clear();
    }
    long bytes =
        best.stream().mapToLong(each -> OBJECT_BYTES + each.position.getSerializedSize()).sum();
    allowance.reserve(Math.max(0, bytes - reservedBytes));
    reservedBytes = Math.max(reservedBytes, bytes);
  }

  /// The best hits whose values fit into a page; at least one.
  private List<Found> fitting() {
    long room = Math.min(MAX_PAGE_BYTES, allowance.limitBytes() / PAGES_IN_MEMORY);
    for (int i = 0; needsValues() && i < best.size(); i++) {
      room -= best.get(i).valueBytes;
      if (room < 0 && i > 0) {
        return best.subList(0, i);
      }
    }
    return best;
  }

  /// The keys of the page, by shard.
  public Map<Long, List<ByteString>> keys() {
    return fitting().stream()
        .collect(
            Collectors.groupingBy(
                Found::shard,
                Collectors.mapping(each -> HitOrdering.key(each.position), Collectors.toList())));
  }

  public boolean needsValues() {
    return !request.getKeysOnly() || request.getHighlight() || request.getFields();
  }

  /// Takes the pair of one of the [#keys].
  public void add(KeyValue pair) {
    allowance.reserve(OBJECT_BYTES + pair.getSerializedSize());
    pairs.put(pair.getKey(), pair);
  }

  /// The page, after all pairs have been added.
  public SearchResponse page() throws IOException {
    var page = SearchResponse.newBuilder().setCount(count);
    var text = request.getQuery().getText();
    var passages =
        request.getHighlight() && !text.isBlank()
            ? new PassageFinder(schema, text, allowance)
            : null;
    var shown = fitting();
    for (var found : shown) {
      allowance.checkTime();
      var pair = Objects.requireNonNull(pairs.get(HitOrdering.key(found.position)));
      var hit =
          ordering
              .hit(found.position)
              .setKv(request.getKeysOnly() ? pair.toBuilder().clearValue().build() : pair);
      if (passages != null || request.getFields()) {
        var fields = new ExtractedFields(schema, Bytes.wrap(pair.getValue().toByteArray()));
        if (passages != null) {
          hit.addAllPassages(passages.in(fields));
        }
        if (request.getFields()) {
          addFields(hit, fields);
        }
      }
      page.addHits(hit);
    }
    return page.setNext(
            more || shown.size() < best.size()
                ? ordering.cursor(shown.getLast().position, words)
                : ByteString.EMPTY)
        .build();
  }

  private void addFields(SearchHit.Builder hit, ExtractedFields fields) {
    for (var column : schema.columns()) {
      var values = fields.texts(column, ordering.zone());
      allowance.reserve(
          OBJECT_BYTES
              + values.stream().mapToLong(each -> OBJECT_BYTES / 4 + 2L * each.length()).sum());
      hit.addFields(
          SearchHit.FieldValues.newBuilder().setField(column.path()).addAllValues(values));
    }
  }
}
