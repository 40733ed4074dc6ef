package io.concordkv.index;

import io.concordkv.proto.v1.WordCounts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BoostQuery;
import org.apache.lucene.search.CollectionStatistics;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermStatistics;
import org.apache.lucene.search.similarities.BM25Similarity;
import org.apache.lucene.search.similarities.Similarity;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/// BM25 as a function of one document and a list of counts. For one query.
///
/// The cursor of a page carries the counts. So an unchanged key keeps its score through writes,
/// merges and splits, and at each member. Lucene's own statistics are never used: even the presence
/// of a word would change scores, and reveal unreadable keys.
final class WordWeights extends Similarity {
  private static final BM25Similarity BM25 = new BM25Similarity();
  private static final long USUAL_WORDS = 20;
  private static final long MAX_COUNT = 1L << 48;

  /// The size of the imagined collection, which gives the average length two decimals.
  private static final long DOCUMENTS = 100;

  /// A word with a weight of about 1: BM25's inverse frequency of a word in 37 of 100 documents is
  /// ln(1 + 63.5 / 37.5) = 0.99.
  private static final TermStatistics NEUTRAL = new TermStatistics(new BytesRef(), 37, 37);

  private final @Nullable IndexReader reader;
  private final @Nullable WordCounts given;
  private final WordCounts.Builder used = WordCounts.newBuilder();
  private final Map<String, FieldSize> fields = new HashMap<>();
  private final Map<Query, Query> weighted = new HashMap<>();

  private record FieldSize(long documents, long words) {}

  private interface Counter {
    long count(IndexReader reader) throws IOException;
  }

  /// @param reader supplies the frequencies of words, or is null if all words are equally rare
  /// @param given replace the counts of the reader. They may be forged
  WordWeights(@Nullable IndexReader reader, @Nullable WordCounts given) {
    this.reader = reader;
    this.given = given;
  }

  static WordWeights equal() {
    return new WordWeights(null, null);
  }

  /// Gives a word or a phrase the weight of its rarest word, for each of its words.
  ///
  /// @param words the alternative terms of each word
  Query weigh(IndexSchema.Column column, Query query, List<List<Term>> words) {
    int termsPerWord = column.language().isEmpty() ? 1 : 2;
    var size =
        fields.computeIfAbsent(
            column.name(),
            name ->
                new FieldSize(
                    next(index -> index.getDocCount(name)),
                    next(index -> index.getSumTotalTermFreq(name) / termsPerWord)));
    return weighted.computeIfAbsent(
        query,
        _ -> {
          long found = Math.min(size.documents, next(index -> rarest(index, words)));
          double rarity =
              Math.log1p(((double) (size.documents - found) + 0.5) / ((double) found + 0.5));
          return new BoostQuery(query, (float) (rarity * words.size()));
        });
  }

  private static long rarest(IndexReader index, List<List<Term>> words) throws IOException {
    long least = Long.MAX_VALUE;
    for (var terms : words) {
      long most = 0;
      for (var term : terms) {
        most = Math.max(most, index.docFreq(term));
      }
      least = Math.min(least, most);
    }
    return least;
  }

  private long next(Counter counter) {
    int at = used.getCountsCount();
    if (given != null) {
      used.addCounts(
          at < given.getCountsCount() ? Math.clamp(given.getCounts(at), 0, MAX_COUNT) : 0);
    } else {
      try {
        used.addCounts(reader == null ? 0 : counter.count(reader));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return used.getCounts(at);
  }

  /// The counts, after the whole text is parsed.
  WordCounts counts() {
    var counts = used.build();
    if (given != null && !given.equals(counts)) {
      throw HitOrdering.badCursor();
    }
    return counts;
  }

  @Override
  public SimScorer scorer(float boost, CollectionStatistics collection, TermStatistics... terms) {
    var size = fields.get(collection.field());
    long words =
        size == null || size.documents == 0
            ? DOCUMENTS * USUAL_WORDS
            : Math.max(DOCUMENTS, DOCUMENTS * size.words / size.documents);
    return BM25.scorer(
        boost,
        new CollectionStatistics(collection.field(), DOCUMENTS, DOCUMENTS, words, words),
        NEUTRAL);
  }
}
