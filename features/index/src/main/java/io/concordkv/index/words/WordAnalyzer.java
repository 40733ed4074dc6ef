package io.concordkv.index.words;

import com.ibm.icu.text.Edits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.CharArraySet;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.en.EnglishPossessiveFilter;
import org.apache.lucene.analysis.fr.FrenchAnalyzer;
import org.apache.lucene.analysis.standard.StandardTokenizer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.OffsetAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;
import org.apache.lucene.analysis.tr.ApostropheFilter;
import org.apache.lucene.analysis.util.ElisionFilter;
import org.apache.lucene.index.Term;
import org.tartarus.snowball.SnowballStemmer;
import org.tartarus.snowball.ext.ArabicStemmer;
import org.tartarus.snowball.ext.DanishStemmer;
import org.tartarus.snowball.ext.DutchStemmer;
import org.tartarus.snowball.ext.EnglishStemmer;
import org.tartarus.snowball.ext.FinnishStemmer;
import org.tartarus.snowball.ext.FrenchStemmer;
import org.tartarus.snowball.ext.GermanStemmer;
import org.tartarus.snowball.ext.GreekStemmer;
import org.tartarus.snowball.ext.HindiStemmer;
import org.tartarus.snowball.ext.HungarianStemmer;
import org.tartarus.snowball.ext.IndonesianStemmer;
import org.tartarus.snowball.ext.ItalianStemmer;
import org.tartarus.snowball.ext.NorwegianStemmer;
import org.tartarus.snowball.ext.PortugueseStemmer;
import org.tartarus.snowball.ext.RomanianStemmer;
import org.tartarus.snowball.ext.RussianStemmer;
import org.tartarus.snowball.ext.SpanishStemmer;
import org.tartarus.snowball.ext.SwedishStemmer;
import org.tartarus.snowball.ext.TurkishStemmer;

/// Splits text into words by the rules of Unicode, and drops case and accents. With a language, it
/// adds the stems of the words. It keeps stop words, so that each phrase can be found.
public final class WordAnalyzer extends Analyzer {
  private static final Map<String, Supplier<SnowballStemmer>> STEMMERS =
      Map.ofEntries(
          Map.entry("arabic", ArabicStemmer::new),
          Map.entry("danish", DanishStemmer::new),
          Map.entry("dutch", DutchStemmer::new),
          Map.entry("english", EnglishStemmer::new),
          Map.entry("finnish", FinnishStemmer::new),
          Map.entry("french", FrenchStemmer::new),
          Map.entry("german", GermanStemmer::new),
          Map.entry("greek", GreekStemmer::new),
          Map.entry("hindi", HindiStemmer::new),
          Map.entry("hungarian", HungarianStemmer::new),
          Map.entry("indonesian", IndonesianStemmer::new),
          Map.entry("italian", ItalianStemmer::new),
          Map.entry("norwegian", NorwegianStemmer::new),
          Map.entry("portuguese", PortugueseStemmer::new),
          Map.entry("romanian", RomanianStemmer::new),
          Map.entry("russian", RussianStemmer::new),
          Map.entry("spanish", SpanishStemmer::new),
          Map.entry("swedish", SwedishStemmer::new),
          Map.entry("turkish", TurkishStemmer::new));

  public static final List<String> LANGUAGES = STEMMERS.keySet().stream().sorted().toList();

  /// Languages that each text field supports.
  public static final List<String> BUILT_IN = List.of("chinese", "japanese", "korean", "thai");

  private static final CharArraySet ITALIAN_ELISIONS =
      new CharArraySet(
          List.of(
              "agl all anch bell c coll com d dagl dall degl dell dov gl l m negl nell nessun pell quell quest s sant senz sugl sull t tutt un v"
                  .split(" ")),
          true);

  /// Keeps a phrase within one element of an array.
  private static final int WORDS_BETWEEN_VALUES = 100;

  private static final Map<String, WordAnalyzer> SHARED = new ConcurrentHashMap<>();

  private final String language;

  private WordAnalyzer(String language) {
    this.language = language;
  }

  /// @param language the language for stemming, or empty for none
  public static WordAnalyzer of(String language) {
    return SHARED.computeIfAbsent(language, WordAnalyzer::new);
  }

  @Override
  protected TokenStreamComponents createComponents(String field) {
    var source = new StandardTokenizer();
    var symbols = new ExpandedSymbols(new CharacterSplitter(source));
    TokenStream words =
        switch (language) {
          case "english" -> new EnglishPossessiveFilter(symbols);
          case "french" -> new ElisionFilter(symbols, FrenchAnalyzer.DEFAULT_ARTICLES);
          case "italian" -> new ElisionFilter(symbols, ITALIAN_ELISIONS);
          case "turkish" -> new ApostropheFilter(symbols);
          default -> symbols;
        };
    var stemmer = STEMMERS.get(language);
    return new TokenStreamComponents(
        text -> source.setReader(symbols.read(text)),
        new WordForms(words, stemmer == null ? null : stemmer.get(), language));
  }

  /// The text with symbols such as `㎏` spelled out.
  public static String expanded(String text) {
    return ExpandedSymbols.expand(text, new Edits());
  }

  /// A word of a query, or a character of [CharacterSplitter].
  ///
  /// @param joined whether it directly follows the previous one
  public record Word(
      Term folded, List<Term> stems, int position, boolean character, boolean joined) {
    public List<Term> terms(boolean stemmed) {
      return stemmed && !stems.isEmpty() ? stems : List.of(folded);
    }
  }

  public List<Word> words(String field, String text) {
    var words = new ArrayList<Word>();
    try (var tokens = tokenStream(field, expanded(text))) {
      var chars = tokens.addAttribute(CharTermAttribute.class);
      var step = tokens.addAttribute(PositionIncrementAttribute.class);
      var offsets = tokens.addAttribute(OffsetAttribute.class);
      var type = tokens.addAttribute(TypeAttribute.class);
      tokens.reset();
      int position = -1;
      int end = -1;
      while (tokens.incrementToken()) {
        var term = new Term(field, chars.toString());
        position += step.getPositionIncrement();
        if (step.getPositionIncrement() == 0) {
          words.getLast().stems.add(term);
        } else {
          boolean character = type.type().equals(CharacterSplitter.CHARACTER);
          words.add(
              new Word(term, new ArrayList<>(), position, character, offsets.startOffset() == end));
        }
        end = offsets.endOffset();
      }
      tokens.end();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return words;
  }

  @Override
  public int getPositionIncrementGap(String field) {
    return WORDS_BETWEEN_VALUES;
  }
}
