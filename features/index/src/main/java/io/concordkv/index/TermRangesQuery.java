package io.concordkv.index;

import io.concordkv.base.Bytes;
import java.io.IOException;
import java.util.List;
import org.apache.lucene.index.FilteredTermsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.MultiTermQuery;
import org.apache.lucene.search.QueryVisitor;
import org.apache.lucene.util.AttributeSource;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/// Matches the terms in ascending, disjoint ranges. Lucene's range query needs a clause and an
/// automaton for each range, and a user may have thousands of permissions with long keys.
final class TermRangesQuery extends MultiTermQuery {
  private final List<TermRange> ranges;

  TermRangesQuery(String field, List<TermRange> ranges) {
    super(field, CONSTANT_SCORE_REWRITE);
    this.ranges = ranges;
  }

  @Override
  protected TermsEnum getTermsEnum(Terms terms, AttributeSource attributes) throws IOException {
    return new FilteredTermsEnum(terms.iterator()) {
      private int at;

      @Override
      protected @Nullable BytesRef nextSeekTerm(@Nullable BytesRef current) {
        return at < ranges.size() ? PairDocuments.ref(ranges.get(at).from()) : null;
      }

      @Override
      protected AcceptStatus accept(BytesRef term) {
        var bytes = Bytes.wrap(term.bytes, term.offset, term.length);
        for (; at < ranges.size(); at++) {
          var range = ranges.get(at);
          if (range.to() == null || bytes.compareTo(range.to()) < 0) {
            return bytes.compareTo(range.from()) >= 0 ? AcceptStatus.YES : AcceptStatus.NO_AND_SEEK;
          }
        }
        return AcceptStatus.END;
      }
    };
  }

  @Override
  public void visit(QueryVisitor visitor) {
    visitor.visitLeaf(this);
  }

  @Override
  public String toString(String defaultField) {
    return field + ":" + ranges;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TermRangesQuery query
        && super.equals(other)
        && ranges.equals(query.ranges);
  }

  @Override
  public int hashCode() {
    return 31 * super.hashCode() + ranges.hashCode();
  }
}
