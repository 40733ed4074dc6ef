package io.concordkv.index.words;

import com.ibm.icu.text.Edits;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.text.Normalizer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.lucene.analysis.TokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.tokenattributes.OffsetAttribute;

/// Spells out symbols such as `₂` and `㎏` before a text is split, and gives each token its offsets
/// in the written text.
///
/// NFKC of the whole text would also join `Acme™` and `1½` into other words.
final class ExpandedSymbols extends TokenFilter {
  /// The groups, in order:
  /// - a footnote after three letters, or an exponent after a digit;
  /// - a part of a word;
  /// - a symbol that stands alone;
  /// - a space. The rules of Unicode would join words at a narrow no-break space;
  /// - an apostrophe that is a letter or an accent.
  ///
  /// The rest is an invisible space in a script without spaces.
  private static final Pattern SYMBOL =
      Pattern.compile(
          "(?<raised>[²³¹⁰⁴-⁹](?<=(?:[\\p{L}\\p{M}]{3}|\\d).)[²³¹⁰⁴-⁹]*+)|(?<part>[²³¹⁰⁴-⁹₀-₉㋿-㏿])|(?<alone>[\\p{No}℃℉№㈀-㋾🈀-🉑])"
              + "|(?<space>[\\p{Zs}&&[^ ]])|(?<apostrophe>[\\u02bc´])|\\u200b(?=\\u200b{0,8}%s)"
                  .formatted(CharacterSplitter.UNSPACED));

  private static final char NO_BREAK_SPACE = 0xa0;

  private final OffsetAttribute offsets = addAttribute(OffsetAttribute.class);
  private Edits.Iterator spans = new Edits().getFineIterator();
  private int writtenChars;

  ExpandedSymbols(TokenStream words) {
    super(words);
  }

  /// Returns the text for the tokenizer.
  Reader read(Reader written) {
    try (written) {
      var text = written.readAllAsString();
      var edits = new Edits();
      var expanded = expand(text, edits);
      spans = edits.getFineIterator();
      writtenChars = text.length();
      return Reader.of(expanded);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String expand(String text, Edits edits) {
    if (CharacterSplitter.isBelow(text, NO_BREAK_SPACE)) {
      edits.addUnchanged(text.length());
      return text;
    }
    var expanded = new StringBuilder();
    int copied = 0;
    var symbol = SYMBOL.matcher(text);
    while (symbol.find()) {
      var spelled = spelled(symbol);
      expanded.append(text, copied, symbol.start()).append(spelled);
      edits.addUnchanged(symbol.start() - copied);
      edits.addReplace(symbol.end() - symbol.start(), spelled.length());
      copied = symbol.end();
    }
    edits.addUnchanged(text.length() - copied);
    return expanded.append(text, copied, text.length()).toString();
  }

  private static String spelled(Matcher symbol) {
    var plain = Normalizer.normalize(symbol.group(), Normalizer.Form.NFKC);
    if (symbol.start("part") >= 0) {
      return plain;
    } else if (symbol.start("raised") >= 0 || symbol.start("alone") >= 0) {
      return " " + plain + " ";
    }
    return symbol.start("space") >= 0 ? " " : symbol.start("apostrophe") >= 0 ? "'" : "";
  }

  @Override
  public boolean incrementToken() throws IOException {
    if (!input.incrementToken()) {
      return false;
    }
    int start = writtenOffset(offsets.startOffset());
    int last = writtenOffset(offsets.endOffset() - 1);
    offsets.setOffset(start, last + (spans.hasChange() ? spans.oldLength() : 1));
    return true;
  }

  /// Also moves `spans` to this character.
  private int writtenOffset(int expanded) {
    spans.findDestinationIndex(expanded);
    return spans.sourceIndex() + (spans.hasChange() ? 0 : expanded - spans.destinationIndex());
  }

  @Override
  public void end() throws IOException {
    super.end();
    offsets.setOffset(writtenChars, writtenChars);
  }
}
