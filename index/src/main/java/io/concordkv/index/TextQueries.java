package io.concordkv.index;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.index.Term;
import org.apache.lucene.queryparser.simple.SimpleQueryParser;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.FuzzyQuery;
import org.apache.lucene.search.MultiTermQuery;
import org.apache.lucene.search.PrefixQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;
import org.jspecify.annotations.Nullable;

/// Parses the text of an end user. A word may be in any text field.
final class TextQueries extends SimpleQueryParser {
  private static final int MAX_CHARS = 1000;
  private static final int MAX_DEPTH = 12;

  /// Longer words must match exactly, since their automata are large.
  private static final int MAX_FUZZY_CHARS = 40;

  /// Estimated memory for each character in each field: the buffers of the postings of a word.
  private static final int CHAR_BYTES = 6 << 10;

  private static final int FUZZY_CHAR_BYTES = 48 << 10;

  private final QueryAllowance allowance;
  private final long matchBytes;

  private TextQueries(
      Analyzer analyzer, Map<String, Float> fields, QueryAllowance allowance, long matchBytes) {
    super(analyzer, fields);
    this.allowance = allowance;
    this.matchBytes = matchBytes;
    setDefaultOperator(BooleanClause.Occur.MUST);
  }

  /// @param matchBytes the memory of a set of documents
  static Query parse(IndexSchema schema, String text, QueryAllowance allowance, long matchBytes) {
    var fields = new TreeMap<String, Float>();
    schema.texts().forEach(column -> fields.put(column.name(), 1f));
    if (fields.isEmpty()) {
      throw IndexSchema.badQuery("the index has no text field: use a condition instead of words");
    }
    if (text.length() > MAX_CHARS) {
      throw IndexSchema.badQuery("its text may have 1,000 characters: use fewer words");
    }
    allowance.reserve((long) CHAR_BYTES * text.length() * fields.size());
    try (var analyzer = schema.analyzer()) {
      // Phones and word processors type these quotes and spaces.
      var plain = text.replaceAll("[“”„]", "\"").replaceAll("\\h", " ");
      var query = new TextQueries(analyzer, fields, allowance, matchBytes).parse(plain);
      checkDepth(query, 0);
      return query;
    }
  }

  private static void checkDepth(Query query, int depth) {
    if (depth > MAX_DEPTH) {
      throw IndexSchema.badQuery("its text is nested too deeply: use fewer brackets and operators");
    }
    if (query instanceof BooleanQuery parts) {
      parts.forEach(each -> checkDepth(each.query(), depth + 1));
    }
  }

  /// Matches all similar words. Lucene would keep the best 50, which depend on other keys.
  @Override
  protected @Nullable Query newFuzzyQuery(String text, int edits) {
    if (text.length() > MAX_FUZZY_CHARS) {
      return newDefaultQuery(text);
    }
    allowance.reserve((long) FUZZY_CHAR_BYTES * text.length() * weights.size());
    return orExact(
        text,
        word -> {
          var stem =
              createBooleanQuery(word.field(), text) instanceof TermQuery one
                  ? one.getTerm()
                  : word;
          return new FuzzyQuery(stem, edits, 0, 1, true, MultiTermQuery.CONSTANT_SCORE_REWRITE);
        });
  }

  @Override
  protected Query newPrefixQuery(String text) {
    return orExact(text, word -> new PrefixQuery(word, MultiTermQuery.CONSTANT_SCORE_REWRITE));
  }

  /// The word itself ranks first. Its stem may also be shorter than the word.
  private Query orExact(String text, Function<Term, Query> similar) {
    var any = new BooleanQuery.Builder();
    for (var field : weights.keySet()) {
      allowance.reserve(matchBytes);
      any.add(
          similar.apply(new Term(field, getAnalyzer().normalize(field, text))),
          BooleanClause.Occur.SHOULD);
    }
    var exact = newDefaultQuery(text);
    return (exact == null ? any : any.add(exact, BooleanClause.Occur.SHOULD)).build();
  }
}
