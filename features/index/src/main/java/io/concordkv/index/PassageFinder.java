package io.concordkv.index;

import io.concordkv.index.words.WordAnalyzer;
import io.concordkv.proto.v1.SearchHit;
import java.io.IOException;
import java.text.BreakIterator;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.uhighlight.LengthGoalBreakIterator;
import org.apache.lucene.search.uhighlight.Passage;
import org.apache.lucene.search.uhighlight.PassageFormatter;
import org.apache.lucene.search.uhighlight.UnifiedHighlighter;

/// Finds the passages of a value that match the text of a query. They are plain text with offsets:
/// markup would let a value add elements to a page.
final class PassageFinder extends PassageFormatter {
  private static final int PASSAGES = 3;
  private static final int PASSAGE_CHARS = 160;

  /// Estimated memory for each character of the analyzed text, and for a match.
  private static final int CHAR_BYTES = 40;

  private final IndexSchema schema;
  private final Query query;
  private final QueryAllowance allowance;
  private final List<SearchHit.Passage> found = new ArrayList<>();
  private String path = "";
  private int longestChars;

  PassageFinder(IndexSchema schema, String text, QueryAllowance allowance) {
    this.schema = schema;
    this.allowance = allowance;
    query = TextQueries.parse(schema, text, WordWeights.equal(), allowance, 0);
  }

  List<SearchHit.Passage> in(ExtractedFields fields) throws IOException {
    found.clear();
    for (var column : schema.texts()) {
      var content = String.join("\n", fields.texts(column, ZoneOffset.UTC));
      allowance.reserve((long) CHAR_BYTES * Math.max(0, content.length() - longestChars));
      longestChars = Math.max(longestChars, content.length());
      path = column.path();
      var _ =
          UnifiedHighlighter.builderWithoutSearcher(WordAnalyzer.of(column.language()))
              .withFormatter(this)
              .withMaxLength(content.length())
              .withMaxNoHighlightPassages(0)
              .withWeightMatches(false)
              .withBreakIterator(() ->
                  LengthGoalBreakIterator.createClosestToLength(
                      BreakIterator.getWordInstance(Locale.ROOT), PASSAGE_CHARS, 0.5f))
              .build()
              .highlightWithoutSearcher(column.name(), query, content, PASSAGES);
    }
    return List.copyOf(found);
  }

  @Override
  public Object format(Passage[] passages, String content) {
    for (var passage : passages) {
      allowance.reserve(
          2L * passage.getLength() + (long) CHAR_BYTES * (passage.getNumMatches() + 4));
      int offset = passage.getStartOffset();
      var shown =
          SearchHit.Passage.newBuilder()
              .setField(path)
              .setText(content.substring(offset, passage.getEndOffset()));
      int covered = 0;
      for (int i = 0; i < passage.getNumMatches(); i++) {
        int start = Math.max(covered, passage.getMatchStarts()[i] - offset);
        int end = Math.min(passage.getLength(), passage.getMatchEnds()[i] - offset);
        if (start < end) {
          if (covered > 0 && start == covered) {
            shown.getMatchesBuilder(shown.getMatchesCount() - 1).setEnd(end);
          } else {
            shown.addMatches(SearchHit.Match.newBuilder().setStart(start).setEnd(end));
          }
          covered = end;
        }
      }
      found.add(shown.build());
    }
    return found;
  }
}
