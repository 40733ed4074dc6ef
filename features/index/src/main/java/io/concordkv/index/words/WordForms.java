package io.concordkv.index.words;

import com.ibm.icu.text.Normalizer2;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Locale;
import java.util.Queue;
import java.util.function.UnaryOperator;
import org.apache.lucene.analysis.TokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.icu.ICUFoldingFilter;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;
import org.jspecify.annotations.Nullable;
import org.tartarus.snowball.SnowballStemmer;

/// Folds case, accents and Unicode forms of each word, and adds its stems at the same position.
///
/// A word has up to three stems. Those of the folded word and of its [AccentedEndings] join all
/// spellings. That of the written word joins the forms that folding would give different stems.
final class WordForms extends TokenFilter {
  /// Begins each stem. It is longer than two typing errors, so no prefix and no typo finds a stem.
  private static final String STEM = "\1\1\1";

  private static final char ASCII_END = 0x80;

  private final CharTermAttribute term = addAttribute(CharTermAttribute.class);
  private final PositionIncrementAttribute step = addAttribute(PositionIncrementAttribute.class);
  private final TypeAttribute type = addAttribute(TypeAttribute.class);
  private final Queue<String> stems = new ArrayDeque<>();
  private final @Nullable SnowballStemmer stemmer;
  private final UnaryOperator<String> accents;
  private final Locale letterCase;

  WordForms(TokenStream words, @Nullable SnowballStemmer stemmer, String language) {
    super(words);
    this.stemmer = stemmer;
    accents = AccentedEndings.of(language);
    letterCase = language.equals("turkish") ? Locale.of("tr") : Locale.ROOT;
  }

  @Override
  public boolean incrementToken() throws IOException {
    if (!stems.isEmpty()) {
      term.setEmpty().append(STEM).append(stems.remove());
      step.setPositionIncrement(0);
      return true;
    }
    while (input.incrementToken()) {
      var written = term.toString();
      // The marks of kana and Thai are no accents: they make other words.
      boolean character = type.type().equals(CharacterSplitter.CHARACTER);
      var folded =
          character ? Normalizer2.getNFKCCasefoldInstance().normalize(written) : fold(written);
      if (folded.isEmpty()) {
        continue;
      }
      if (stemmer != null && !character) {
        addStem(stemmer, folded);
        var accented = accents.apply(folded);
        if (!accented.equals(folded)) {
          addStem(stemmer, accented);
        }
        if (!CharacterSplitter.isBelow(written, ASCII_END)) {
          addStem(
              stemmer, Normalizer2.getNFKCInstance().normalize(written).toLowerCase(letterCase));
        }
      }
      term.setEmpty().append(folded);
      return true;
    }
    return false;
  }

  private void addStem(SnowballStemmer rules, String word) {
    rules.setCurrent(word);
    rules.stem();
    var stem = fold(rules.getCurrent().isEmpty() ? word : rules.getCurrent());
    if (!stems.contains(stem)) {
      stems.add(stem);
    }
  }

  /// ASCII needs none of the tables of ICU.
  static String fold(String word) {
    return CharacterSplitter.isBelow(word, ASCII_END)
        ? word.toLowerCase(Locale.ROOT)
        : ICUFoldingFilter.NORMALIZER.normalize(word);
  }

  @Override
  public void reset() throws IOException {
    super.reset();
    stems.clear();
  }
}
