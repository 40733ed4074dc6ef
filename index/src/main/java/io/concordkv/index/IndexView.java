package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.IndexStatus;
import io.concordkv.proto.v1.SearchRequest;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.CollectionStatistics;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.TermStatistics;
import org.apache.lucene.search.TopFieldCollectorManager;
import org.apache.lucene.util.IOSupplier;
import org.apache.lucene.util.automaton.TooComplexToDeterminizeException;
import org.jspecify.annotations.Nullable;

/// The frozen content of a [ReplicaIndex]. Any thread may query it.
///
/// Queries take the ranges of keys that their user may read; null means all. No part of an answer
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
        .setInvalidKeys(searcher(true).count(invalid))
        .setSizeBytes(bytes);
  }

  /// The positions of a page of hits, and of one more.
  public ShardQueryResponse.Builder search(
      SearchRequest request, @Nullable List<TermRange> readable, QueryAllowance allowance)
      throws IOException {
    var searcher = searcher(readable == null);
    searcher.setTimeout(allowance::ended);
    var ordering = new HitOrdering(schema, request);
    var query = checked(() -> searcher.rewrite(query(request.getQuery(), readable, allowance)));
    allowance.reserve(ordering.memoryBytes());
    var answer = ShardQueryResponse.newBuilder();
    for (var hit : best(searcher, query, request, ordering)) {
      var position = HitOrdering.position((FieldDoc) hit);
      allowance.reserve(position.getSerializedSize());
      answer.addHits(position);
    }
    if (request.getCount()) {
      answer.setCount(searcher.count(query));
    }
    allowance.checkTime();
    return answer;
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

  /// All groups of the matching keys.
  public ShardQueryResponse.Builder aggregate(
      AggregateRequest request, @Nullable List<TermRange> readable, QueryAllowance allowance)
      throws IOException {
    var searcher = searcher(true);
    searcher.setTimeout(allowance::ended);
    var groups = new GroupCollector(new AggregatePlan(schema, request), allowance);
    var query = checked(() -> searcher.rewrite(query(request.getQuery(), readable, allowance)));
    var answer =
        searcher.search(
            query, (CollectorManager<GroupCollector, ShardQueryResponse.Builder>) groups);
    allowance.checkTime();
    return answer;
  }

  /// Lucene checks coordinates and the size of a query.
  private static <T> T checked(IOSupplier<T> translation) throws IOException {
    try {
      return translation.get();
    } catch (IndexSearcher.TooManyClauses | TooComplexToDeterminizeException e) {
      throw IndexSchema.badQuery("it has too many parts: use fewer words or conditions");
    } catch (IllegalArgumentException e) {
      throw IndexSchema.badQuery(IndexSchema.shortened(String.valueOf(e.getMessage()), 200));
    }
  }

  private Query query(
      IndexQuery query, @Nullable List<TermRange> readable, QueryAllowance allowance)
      throws IOException {
    long matchBytes = CLAUSE_BYTES + reader.maxDoc() / 4L;
    allowance.reserve(3 * matchBytes);
    var all = new BooleanQuery.Builder();
    all.add(
        query.getText().isBlank()
            ? MatchAllDocsQuery.INSTANCE
            : TextQueries.parse(schema, query.getText(), allowance, matchBytes),
        BooleanClause.Occur.MUST);
    var conditions = new ConditionQueries(schema, allowance, matchBytes);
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

  private IndexSearcher searcher(boolean withStatistics) {
    var searcher = withStatistics ? new IndexSearcher(reader) : new BlindSearcher(reader);
    // The cache of Lucene is outside of the memory budget.
    searcher.setQueryCache(null);
    return searcher;
  }

  /// Scores each word as equally rare. True frequencies would reveal the words of other keys.
  private static final class BlindSearcher extends IndexSearcher {
    private static final long DOCUMENTS = 100;
    private static final long WORDS = 20 * DOCUMENTS;

    BlindSearcher(DirectoryReader reader) {
      super(reader);
    }

    @Override
    public CollectionStatistics collectionStatistics(String field) {
      return new CollectionStatistics(field, DOCUMENTS, DOCUMENTS, WORDS, WORDS);
    }

    @Override
    public TermStatistics termStatistics(Term term, int documents, long occurrences) {
      return new TermStatistics(term.bytes(), 1, 1);
    }
  }

  @Override
  public void close() throws IOException {
    reader.decRef();
  }
}
