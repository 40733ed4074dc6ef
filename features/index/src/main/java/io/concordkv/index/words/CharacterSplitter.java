package io.concordkv.index.words;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.lucene.analysis.TokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.OffsetAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tokenattributes.TypeAttribute;
import org.jspecify.annotations.Nullable;

/// Makes a token of each character of the scripts that join words or particles without spaces.
///
/// A query is then a phrase of characters, which finds any part of a text without a dictionary.
/// Punctuation or a space between two such characters leaves one position empty.
final class CharacterSplitter extends TokenFilter {
  /// The type of these tokens.
  static final String CHARACTER = "<CHARACTER>";

  private static final char FIRST_UNSPACED = 0x0e00;
  static final String UNSPACED =
      "[[\\p{IsHan}\\p{IsHiragana}\\p{IsKatakana}ーｰ〆\\p{IsHangul}\\p{IsThai}\\p{IsLao}\\p{IsKhmer}\\p{IsMyanmar}]&&\\P{Nd}]";

  /// A character with its marks, or a run of other text. The vowel AM of Thai and Lao may be
  /// decomposed.
  private static final Pattern PART =
      Pattern.compile(
          "((?=%s)\\X(?:(?<=[\\u0e4d\\u0ecd])[\\u0e32\\u0eb2])?)|[^%<s]+".formatted(UNSPACED));

  private final CharTermAttribute term = addAttribute(CharTermAttribute.class);
  private final OffsetAttribute offsets = addAttribute(OffsetAttribute.class);
  private final PositionIncrementAttribute step = addAttribute(PositionIncrementAttribute.class);
  private final TypeAttribute type = addAttribute(TypeAttribute.class);
  private @Nullable Matcher parts;
  private int start;

  /// The end of the previous token if it is a character, otherwise -1.
  private int characterEnd = -1;

  CharacterSplitter(TokenStream words) {
    super(words);
  }

  @Override
  public boolean incrementToken() throws IOException {
    while (parts == null || !parts.find()) {
      parts = null;
      if (!input.incrementToken()) {
        return false;
      }
      if (isBelow(term, FIRST_UNSPACED)) {
        characterEnd = -1;
        return true;
      }
      start = offsets.startOffset();
      parts = PART.matcher(term.toString());
    }
    boolean character = parts.start(1) >= 0;
    term.setEmpty().append(parts.group());
    offsets.setOffset(start + parts.start(), start + parts.end());
    type.setType(character ? CHARACTER : TypeAttribute.DEFAULT_TYPE);
    step.setPositionIncrement(
        character && characterEnd >= 0 && characterEnd < offsets.startOffset() ? 2 : 1);
    characterEnd = character ? offsets.endOffset() : -1;
    return true;
  }

  /// Whether all characters of `text` come before `limit`.
  static boolean isBelow(CharSequence text, char limit) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) >= limit) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void reset() throws IOException {
    super.reset();
    parts = null;
    characterEnd = -1;
  }
}
