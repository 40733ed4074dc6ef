package io.concordkv.index;

import io.concordkv.index.words.WordAnalyzer;
import java.text.Normalizer;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.lucene.index.Term;
import org.apache.lucene.queryparser.simple.SimpleQueryParser;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.FuzzyQuery;
import org.apache.lucene.search.MultiPhraseQuery;
import org.apache.lucene.search.MultiTermQuery;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.PrefixQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.SynonymQuery;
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

  /// A wide tilde is an operator only before a final number. In `3～5` and `東京～大阪`, it is a range.
  private static final Pattern WIDE_OPERATOR =
      Pattern.compile("[＂（）＊＋－｜]|(?<!\\p{Nd})～(?=\\p{Nd}+(?![\\p{L}\\p{Nd}]))");

  private final QueryAllowance allowance;
  private final long matchBytes;

  private final List<IndexSchema.Column> columns;
  private final WordWeights rarities;

  private TextQueries(
      List<IndexSchema.Column> columns,
      WordWeights rarities,
      QueryAllowance allowance,
      long matchBytes) {
    super(WordAnalyzer.of(""), Map.of());
    this.columns = columns;
    this.rarities = rarities;
    this.allowance = allowance;
    this.matchBytes = matchBytes;
    setDefaultOperator(BooleanClause.Occur.MUST);
  }

  /// @param matchBytes the memory of a set of documents
  static Query parse(
      IndexSchema schema,
      String text,
      WordWeights rarities,
      QueryAllowance allowance,
      long matchBytes) {
    var fields = schema.texts();
    if (fields.isEmpty()) {
      throw IndexSchema.badQuery("the index has no text field: use a condition instead of words");
    }
    if (text.length() > MAX_CHARS) {
      throw IndexSchema.badQuery("its text may have at most 1,000 characters: use fewer words");
    }
    allowance.reserve((long) CHAR_BYTES * WordAnalyzer.expanded(text).length() * fields.size());

    // Phones and word processors type these quotes and spaces.
    var plain = text.replaceAll("[“”„]", "\"").replaceAll("[\\h\\v]|\\u200b(?=-)", " ");
    plain =
        WIDE_OPERATOR
            .matcher(plain)
            .replaceAll(wide -> Normalizer.normalize(wide.group(), Normalizer.Form.NFKC));
    var query = new TextQueries(fields, rarities, allowance, matchBytes).parse(plain);
    checkDepth(query, 0);
    return query;
  }

  private static void checkDepth(Query query, int depth) {
    if (depth > MAX_DEPTH) {
      throw IndexSchema.badQuery("its text is nested too deeply: use fewer brackets and operators");
    }
    if (query instanceof BooleanQuery parts) {
      parts.forEach(each -> checkDepth(each.query(), depth + 1));
    }
  }

  @Override
  protected @Nullable Query newDefaultQuery(String text) {
    return inAnyField(text, (column, words) -> eachRun(words, run -> phrase(column, run, true, 0)));
  }

  @Override
  protected @Nullable Query newPhraseQuery(String text, int slop) {
    return inAnyField(text, (column, words) -> phrase(column, words, true, slop));
  }

  /// Matches all similar words. Lucene would keep the best 50, which depend on other keys.
  @Override
  protected @Nullable Query newFuzzyQuery(String text, int edits) {
    if (text.length() > MAX_FUZZY_CHARS) {
      return newDefaultQuery(text);
    }
    return inAnyField(
        text,
        (column, words) ->
            eachRun(words, run -> orSimilar(column, run, word -> fuzzy(word, edits))));
  }

  private Query fuzzy(Term word, int edits) {
    // Folding can make a word longer.
    int chars = word.text().length();
    allowance.reserve((long) FUZZY_CHAR_BYTES * chars);
    return new FuzzyQuery(
        word,
        chars > MAX_FUZZY_CHARS ? 0 : edits,
        0,
        1,
        true,
        MultiTermQuery.CONSTANT_SCORE_REWRITE);
  }

  /// In `wi-f*`, only the last word is a prefix.
  @Override
  protected @Nullable Query newPrefixQuery(String text) {
    return inAnyField(
        text,
        (column, words) ->
            eachRun(
                words,
                run ->
                    run.getLast().equals(words.getLast())
                        ? orSimilar(
                            column,
                            run,
                            word -> new PrefixQuery(word, MultiTermQuery.CONSTANT_SCORE_REWRITE))
                        : phrase(column, run, false, 0)));
  }

  /// Returns the query for `text` in any field, or null if the text has no word.
  private @Nullable Query inAnyField(
      String text, BiFunction<IndexSchema.Column, List<WordAnalyzer.Word>, Query> query) {
    var any = new BooleanQuery.Builder();
    for (var column : columns) {
      var words = WordAnalyzer.of(column.language()).words(column.name(), text);
      if (!words.isEmpty()) {
        any.add(query.apply(column, words), BooleanClause.Occur.SHOULD);
      }
    }
    return simplify(any.build());
  }

  /// Requires each run: a single word, or characters with the words that touch them.
  private static Query eachRun(
      List<WordAnalyzer.Word> words, Function<List<WordAnalyzer.Word>, Query> query) {
    var all = new BooleanQuery.Builder();
    int start = 0;
    for (int end = 1; end <= words.size(); end++) {
      if (end == words.size()
          || !words.get(end).joined()
          || !(words.get(end).character() || words.get(end - 1).character())) {
        all.add(query.apply(words.subList(start, end)), BooleanClause.Occur.MUST);
        start = end;
      }
    }
    var runs = all.build();
    return runs.clauses().size() == 1 ? runs.clauses().getFirst().query() : runs;
  }

  /// Also accepts words that are similar to the last one. The word itself ranks first.
  private Query orSimilar(
      IndexSchema.Column column, List<WordAnalyzer.Word> run, Function<Term, Query> similar) {
    var exact = phrase(column, run, false, 0);
    if (run.getLast().character()) {
      return exact;
    }
    allowance.reserve(matchBytes);
    var other = similar.apply(run.getLast().folded());
    if (run.size() > 1) {
      other =
          both(
              phrase(column, run.subList(0, run.size() - 1), false, 0),
              other,
              BooleanClause.Occur.MUST);
    }
    return both(exact, other, BooleanClause.Occur.SHOULD);
  }

  private static Query both(Query first, Query second, BooleanClause.Occur occur) {
    return new BooleanQuery.Builder().add(first, occur).add(second, occur).build();
  }

  private Query phrase(
      IndexSchema.Column column, List<WordAnalyzer.Word> words, boolean stemmed, int slop) {
    var terms = words.stream().map(word -> word.terms(stemmed)).toList();
    Query query;
    if (words.size() == 1) {
      var any = new SynonymQuery.Builder(column.name());
      terms.getFirst().forEach(any::addTerm);
      query = any.build();
    } else if (terms.stream().allMatch(each -> each.size() == 1)) {
      var phrase = new PhraseQuery.Builder().setSlop(slop);
      words.forEach(word -> phrase.add(word.terms(stemmed).getFirst(), word.position()));
      query = phrase.build();
    } else {
      var phrase = new MultiPhraseQuery.Builder().setSlop(slop);
      words.forEach(word -> phrase.add(word.terms(stemmed).toArray(Term[]::new), word.position()));
      query = phrase.build();
    }
    return rarities.weigh(column, query, terms);
  }
}
