package io.concordkv.edge.audit;

import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.ReadAuditResponse;
import java.util.Comparator;
import java.util.List;

/// Merges one page of each member by time. The entries of a member keep their order.
public final class MergedAudit {
  private MergedAudit() {}

  private static final class Source {
    final ReadAuditResponse page;
    int taken;

    Source(ReadAuditResponse page) {
      this.page = page;
    }

    boolean hasEntry() {
      return taken < page.getEntriesCount();
    }

    boolean hasMore() {
      return hasEntry() || page.getNextCount() > 0;
    }

    /// No further entry of the member is newer.
    long newestMillis() {
      return hasEntry()
          ? page.getEntries(taken).getTimeMillis()
          : page.getMembers(0).getSearchedMillis();
    }
  }

  /// The result ends where a member may have newer entries beyond its page.
  public static ReadAuditResponse.Builder of(
      ReadAuditRequest request, List<ReadAuditResponse> pages) {
    var sources = pages.stream().map(Source::new).toList();
    var merged = ReadAuditResponse.newBuilder();
    var order = Comparator.comparingLong(Source::newestMillis).thenComparing(Source::hasEntry);
    long bytes = 0;
    while (merged.getEntriesCount() < AuditSearch.limit(request)
        && bytes < AuditSearch.MAX_PAGE_BYTES) {
      var newest = sources.stream().filter(Source::hasMore).max(order).orElse(null);
      if (newest == null || !newest.hasEntry()) {
        break;
      }
      var entry = newest.page.getEntries(newest.taken++);
      bytes += entry.getSerializedSize();
      merged.addEntries(entry);
    }
    for (var source : sources) {
      merged.addAllMembers(source.page.getMembersList());
      if (source.hasEntry()) {
        merged.addNext(source.page.getEntries(source.taken).getPosition());
      } else {
        merged.addAllNext(source.page.getNextList());
      }
    }
    return merged;
  }
}
