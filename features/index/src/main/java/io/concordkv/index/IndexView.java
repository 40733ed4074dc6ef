package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.IndexStatus;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.ZoneId;
import java.util.List;
import java.util.function.Supplier;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.ReaderUtil;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.TopFieldCollectorManager;
import org.apache.lucene.util.IOSupplier;
import org.apache.lucene.util.automaton.TooComplexToDeterminizeException;
import org.jspecify.annotations.Nullable;

/// The frozen content of a [ReplicaIndex]. Any thread may query it.
///
/// Queries take the ranges of keys that their user may read; null means all. No part of a response
/// depends on other keys. A mistake in a request is a [ConcordException].
public final class IndexView implements AutoCloseable {
  /// Estimated memory of the read buffers of a clause.
  private static final int CLAUSE_BYTES = 32 << 10;

  /// The first radius of a search for the nearest places, and its factor for each further attempt.
  private static final double NEAR_METERS = 2000;

  private static final double WIDER = 8;
  private static final double FAR_METERS = 2_000_000;

  private final IndexSchema schema;
  private final DirectoryReader reader;

  IndexView(IndexSchema schema, DirectoryReader reader) {
    this.schema = schema;
    this.reader = reader;
    reader.incRef();
  }

  /// The same content for another owner, who closes it.
  public IndexView share() {
    return new IndexView(schema, reader);
  }

  public int keys() {
    return reader.numDocs();
  }

  /// The numbers of keys, and the size of the files.
  public IndexStatus.Builder status() throws IOException {
    long bytes = 0;
    for (var leaf : reader.leaves()) {
      bytes += ((SegmentReader) leaf.reader()).getSegmentInfo().sizeInBytes();
    }
    var invalid = new TermQuery(new Term(PairDocuments.INVALID, PairDocuments.ANY));
    return IndexStatus.newBuilder()
        .setIndexedKeys(keys())
        .setInvalidKeys(searcher().count(invalid))
        .setSizeBytes(bytes);
  }

  /// The counts that the scores of a text depend on. They are 0 unless all keys are readable.
  public ShardQueryResponse.Builder words(
      IndexQuery query, @Nullable List<TermRange> readable, QueryAllowance allowance)
      throws IOException {
    var weights = new WordWeights(readable == null ? reader : null, null);
    var _ = checked(() -> TextQueries.parse(schema, query.getText(), weights, allowance, 0));
    return ShardQueryResponse.newBuilder().setWords(weights.counts());
  }

  /// The positions of a page of hits, and of one more.
  public ShardQueryResponse.Builder search(
      SearchRequest request, @Nullable List<TermRange> readable, QueryAllowance allowance)
      throws IOException {
    var searcher = searcher();
    searcher.setTimeout(allowance::ended);
    var ordering = new HitOrdering(schema, request);
    var weights =
        new WordWeights(
            readable == null && ordering.hasScore() ? reader : null,
            ordering.words(request.getAfter()));
    searcher.setSimilarity(weights);
    var query =
        checked(() ->
            searcher.rewrite(
                query(request.getQuery(), ordering.zone(), weights, readable, allowance)));
    allowance.reserve(ordering.memoryBytes());
    var answer = ShardQueryResponse.newBuilder().setWords(weights.counts());
    for (var hit : best(searcher, query, request, ordering)) {
      var position = HitOrdering.position((FieldDoc) hit);
      allowance.reserve(position.getSerializedSize());
      answer.addHits(position).addValueBytes(valueBytes(hit.doc));
    }
    if (request.getCount()) {
      answer.setCount(searcher.count(query));
    }
    allowance.checkTime();
    return answer;
  }

  private int valueBytes(int document) throws IOException {
    var leaf = reader.leaves().get(ReaderUtil.subIndex(document, reader.leaves()));
    var sizes = DocValues.getNumeric(leaf.reader(), PairDocuments.SIZE);
    return sizes.advanceExact(document - leaf.docBase) ? (int) sizes.longValue() : 0;
  }

  /// An order by distance visits each match. So it first tries circles around the point: one with
  /// enough hits has the nearest ones.
  private ScoreDoc[] best(
      IndexSearcher searcher, Query query, SearchRequest request, HitOrdering ordering)
      throws IOException {
    int wanted = ordering.limit() + 1;
    var after = ordering.after(request.getAfter());
    Supplier<TopFieldCollectorManager> top =
        () -> new TopFieldCollectorManager(ordering.sort(), wanted, after, wanted);
    if (ordering.beginsWithDistance()) {
      var field = schema.column(request.getOrder(0).getField(), "").name();
      var from = request.getOrder(0).getNearest();
      for (double meters = NEAR_METERS; meters < FAR_METERS; meters *= WIDER) {
        var circle = LatLonPoint.newDistanceQuery(field, from.getLat(), from.getLon(), meters);
        var near =
            new BooleanQuery.Builder()
                .add(query, BooleanClause.Occur.MUST)
                .add(circle, BooleanClause.Occur.FILTER)
                .build();
        var hits = searcher.search(checked(() -> searcher.rewrite(near)), top.get()).scoreDocs;
        if (hits.length == wanted) {
          return hits;
        }
      }
    }
    return searcher.search(query, top.get()).scoreDocs;
  }

  /// The groups whose hash modulo `slices` is `slice`.
  public ShardQueryResponse.Builder aggregate(
      AggregateRequest request,
      int slice,
      int slices,
      @Nullable List<TermRange> readable,
      QueryAllowance allowance)
      throws IOException {
    var searcher = searcher();
    searcher.setTimeout(allowance::ended);
    var plan = new AggregatePlan(schema, request);
    var groups = new GroupCollector(plan, slice, slices, allowance);
    var query =
        checked(() ->
            searcher.rewrite(
                query(request.getQuery(), plan.zone, WordWeights.equal(), readable, allowance)));
    if (slice == 0) {
      requireValidFields(searcher, request, plan.zone, readable, allowance);
    }
    var answer =
        searcher.search(
            query, (CollectorManager<GroupCollector, ShardQueryResponse.Builder>) groups);
    allowance.checkTime();
    return answer;
  }

  private void requireValidFields(
      IndexSearcher searcher,
      AggregateRequest request,
      ZoneId zone,
      @Nullable List<TermRange> readable,
      QueryAllowance allowance)
      throws IOException {
    for (var field : InvalidFields.checked(request)) {
      if (reader.docFreq(new Term(PairDocuments.INVALID, schema.column(field, "").name())) == 0) {
        continue;
      }
      var keys = InvalidFields.keysWith(field, request.getQuery());
      if (checked(() -> searcher.count(query(keys, zone, WordWeights.equal(), readable, allowance)))
          > 0) {
        throw IndexSchema.badQuery(
            "the field %s has values that could not be indexed, such as texts in place of numbers. `concord index search --invalid` finds their keys. Correct them, or leave them out with --skip-invalid (skip_invalid)"
                .formatted(IndexSchema.quoted(field)));
      }
    }
  }

  /// Lucene checks coordinates and the size of a query.
  private static <T> T checked(IOSupplier<T> translation) throws IOException {
    try {
      return translation.get();
    } catch (IndexSearcher.TooManyClauses | TooComplexToDeterminizeException e) {
      throw IndexSchema.badQuery("it has too many parts: use fewer words or conditions");
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e);
    } catch (IllegalArgumentException e) {
      throw IndexSchema.badQuery(IndexSchema.shortened(String.valueOf(e.getMessage()), 200));
    }
  }

  private Query query(
      IndexQuery query,
      ZoneId zone,
      WordWeights weights,
      @Nullable List<TermRange> readable,
      QueryAllowance allowance)
      throws IOException {
    long matchBytes = CLAUSE_BYTES + reader.maxDoc() / 4L;
    allowance.reserve(3 * matchBytes);
    var all = new BooleanQuery.Builder();
    all.add(
        query.getText().isBlank()
            ? MatchAllDocsQuery.INSTANCE
            : TextQueries.parse(schema, query.getText(), weights, allowance, matchBytes),
        BooleanClause.Occur.MUST);
    var conditions = new ConditionQueries(schema, zone, allowance, matchBytes);
    query.getWhereList().forEach(each -> all.add(conditions.of(each), BooleanClause.Occur.FILTER));
    if (!query.getPrefix().isEmpty()) {
      var range = TermRange.prefix(Bytes.wrap(query.getPrefix().toByteArray()));
      all.add(new TermRangesQuery(PairDocuments.KEY, List.of(range)), BooleanClause.Occur.FILTER);
    }
    if (readable != null) {
      all.add(new TermRangesQuery(PairDocuments.KEY, readable), BooleanClause.Occur.FILTER);
    }
    if (reader.docFreq(PairDocuments.OVERSIZED) > 0) {
      all.add(new TermQuery(PairDocuments.OVERSIZED), BooleanClause.Occur.MUST_NOT);
    }
    return all.build();
  }

  private IndexSearcher searcher() {
    var searcher = new IndexSearcher(reader);
    // The cache of Lucene is outside of the memory budget.
    searcher.setQueryCache(null);
    return searcher;
  }

  @Override
  public void close() throws IOException {
    reader.decRef();
  }
}
