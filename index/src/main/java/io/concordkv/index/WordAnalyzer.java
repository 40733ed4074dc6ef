package io.concordkv.index;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.en.EnglishPossessiveFilter;
import org.apache.lucene.analysis.fr.FrenchAnalyzer;
import org.apache.lucene.analysis.miscellaneous.ASCIIFoldingFilter;
import org.apache.lucene.analysis.snowball.SnowballFilter;
import org.apache.lucene.analysis.standard.StandardTokenizer;
import org.apache.lucene.analysis.util.ElisionFilter;

/// Splits text into words by the rules of Unicode, and drops case and accents. With a language, it
/// reduces words to their stems. It keeps stop words, so that each phrase can be found.
final class WordAnalyzer extends Analyzer {
  static final List<String> LANGUAGES =
      List.of(
          "arabic",
          "danish",
          "dutch",
          "english",
          "finnish",
          "french",
          "german",
          "greek",
          "hindi",
          "hungarian",
          "indonesian",
          "italian",
          "norwegian",
          "portuguese",
          "romanian",
          "russian",
          "spanish",
          "swedish",
          "turkish");

  /// Keeps a phrase within one element of an array.
  private static final int WORDS_BETWEEN_VALUES = 100;

  private static final Map<String, WordAnalyzer> SHARED = new ConcurrentHashMap<>();

  private final String language;

  private WordAnalyzer(String language) {
    this.language = language;
  }

  /// @param language empty: no stemming
  static WordAnalyzer of(String language) {
    return SHARED.computeIfAbsent(language, WordAnalyzer::new);
  }

  @Override
  protected TokenStreamComponents createComponents(String field) {
    var source = new StandardTokenizer();
    TokenStream words = new org.apache.lucene.analysis.LowerCaseFilter(source);
    if (language.equals("english")) {
      words = new EnglishPossessiveFilter(words);
    } else if (language.equals("french")) {
      words = new ElisionFilter(words, FrenchAnalyzer.DEFAULT_ARTICLES);
    }
    if (!language.isEmpty()) {
      words =
          new SnowballFilter(
              words, Character.toUpperCase(language.charAt(0)) + language.substring(1));
    }
    return new TokenStreamComponents(source, new ASCIIFoldingFilter(words));
  }

  @Override
  protected TokenStream normalize(String field, TokenStream word) {
    return new ASCIIFoldingFilter(new org.apache.lucene.analysis.LowerCaseFilter(word));
  }

  @Override
  public int getPositionIncrementGap(String field) {
    return WORDS_BETWEEN_VALUES;
  }
}
