package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Compares both clusters page by page, and finds the changes that make the target equal to the
/// source. An empty target is the simplest case.
final class KeyComparison {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// Returns the lease that a key of the source has in the target, or 0 for none.
  interface Leases {
    long inTarget(long lease) throws InterruptedException;
  }

  /// @param changes the differences, in the order of the keys
  /// @param values number of the differences in keys or values; the others are in leases only
  /// @param keys number of the keys of the source
  /// @param revision revision at which the source was read
  /// @param next the start of the next page, or null if this is the last one
  record Page(
      List<KeyChange> changes, long values, long keys, long revision, @Nullable ByteString next) {}

  /// Number of changes after which a page ends early. Between two keys of the source, the target
  /// can have any number of others.
  private static final int MAX_CHANGES = 10_000;

  private final PageReader source;
  private final PageReader target;

  KeyComparison(PageReader source, PageReader target) {
    this.source = source;
    this.target = target;
  }

  /// Compares a page.
  ///
  /// @param revision the revision of the source, or 0 for the latest
  Page compare(ByteString from, ByteString end, long revision, Leases leases)
      throws InterruptedException {
    var page = source.read(from, end, revision);
    var pairs = page.getKvsList();
    var next = page.getMore() ? KeySpan.after(pairs.getLast().getKey()) : null;
    var copies = new Copies(from, next == null ? end : next);
    var changes = new ArrayList<KeyChange>();
    long asOf = revision == 0 ? page.getHeader().getRevision() : revision;
    long values = 0;
    long keys = 0;
    for (var pair : pairs) {
      if (pair.getKey().equals(MigrationTarget.RECORD)) {
        continue;
      }
      values += deleteBefore(pair.getKey(), copies, changes);
      if (changes.size() >= MAX_CHANGES) {
        var rest = copies.peek();
        return new Page(changes, values, keys, asOf, smaller(pair.getKey(), rest));
      }
      keys++;
      var copy = copies.peek();
      if (copy != null && !copy.getKey().equals(pair.getKey())) {
        copy = null;
      }
      boolean equal = copy != null && copy.getValue().equals(pair.getValue());
      long lease = leases.inTarget(pair.getLease());
      if (copy == null || !equal || copy.getLease() != lease) {
        changes.add(new KeyChange(pair.getKey(), pair.getValue(), lease));
        values += equal ? 0 : 1;
      }
      if (copy != null) {
        copies.advance();
      }
    }
    values += deleteBefore(null, copies, changes);
    var rest = copies.peek();
    return new Page(changes, values, keys, asOf, rest == null ? next : rest.getKey());
  }

  private static ByteString smaller(ByteString key, @Nullable KeyValue other) {
    return other == null || ORDER.compare(key, other.getKey()) < 0 ? key : other.getKey();
  }

  /// Deletes keys of the target before `key`, which the source does not have, up to [#MAX_CHANGES].
  private static long deleteBefore(@Nullable ByteString key, Copies copies, List<KeyChange> changes)
      throws InterruptedException {
    long deleted = 0;
    for (var copy = copies.peek();
        copy != null
            && changes.size() < MAX_CHANGES
            && (key == null || ORDER.compare(copy.getKey(), key) < 0);
        copy = copies.peek()) {
      changes.add(new KeyChange(copy.getKey(), null, 0));
      deleted++;
      copies.advance();
    }
    return deleted;
  }

  /// The pairs of the target in a range, read in pages.
  private final class Copies {
    private final ByteString end;
    private @Nullable ByteString next;
    private Iterator<KeyValue> page = List.<KeyValue>of().iterator();
    private @Nullable KeyValue current;

    Copies(ByteString from, ByteString end) {
      this.next = from;
      this.end = end;
    }

    @Nullable KeyValue peek() throws InterruptedException {
      while (current == null) {
        if (page.hasNext()) {
          var pair = page.next();
          current = pair.getKey().equals(MigrationTarget.RECORD) ? null : pair;
        } else if (next == null) {
          return null;
        } else {
          read(next);
        }
      }
      return current;
    }

    private void read(ByteString from) throws InterruptedException {
      RangeResponse answer = target.read(from, end, 0);
      next = answer.getMore() ? KeySpan.after(answer.getKvsList().getLast().getKey()) : null;
      page = answer.getKvsList().iterator();
    }

    void advance() {
      current = null;
    }
  }
}
