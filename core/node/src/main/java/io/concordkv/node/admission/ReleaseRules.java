package io.concordkv.node.admission;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.store.MvccStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Recognizes the writes that only release something: a lease, history, or one key with a lease,
/// which is how all clients unlock and resign.
///
/// The object must exist in the local store. A call within the rate limit has thus created it, and
/// releases cannot be repeated for free.
final class ReleaseRules {
  private ReleaseRules() {}

  /// Returns a value that identifies the released object, or null if `mutation` is an ordinary
  /// write.
  static @Nullable Object released(Mutation mutation, MvccStore store) {
    return switch (mutation) {
      case Mutation.RevokeLease(var id) -> store.lease(id) == null ? null : mutation;
      case Mutation.Compact(var revision) ->
          revision > store.compactRevision() && revision <= store.revision() ? mutation : null;
      case Operation.DeleteRange delete -> leasedKey(delete, List.of(), store);
      case Operation.GuardedCommit(var compares, var success, var failure) ->
          failure.isEmpty()
                  && success.size() == 1
                  && success.getFirst() instanceof Operation.DeleteRange delete
              ? leasedKey(delete, compares, store)
              : null;
      case Operation.Put _, Mutation.GrantLease _ -> null;
    };
  }

  private static @Nullable Bytes leasedKey(
      Operation.DeleteRange delete, List<Compare> compares, MvccStore store) {
    var entry = delete.span().single() ? store.liveEntry(delete.span().key()) : null;
    return entry != null
            && entry.lease() != 0
            && compares.stream()
                .allMatch(each -> each.span().equals(delete.span()) && holds(each, entry))
        ? delete.span().key()
        : null;
  }

  private static boolean holds(Compare compare, LiveEntry entry) {
    return compare.result() == Compare.Result.EQUAL
        && switch (compare.target()) {
          case CREATE -> compare.number() == entry.createRevision();
          case MOD -> compare.number() == entry.main();
          case VERSION -> compare.number() == entry.version();
          case LEASE -> compare.number() == entry.lease();
          case VALUE, COUNT, SUM -> false;
        };
  }
}
