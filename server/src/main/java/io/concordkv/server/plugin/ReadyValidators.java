package io.concordkv.server.plugin;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.plugin.WriteValidator;
import java.util.LinkedHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The started validators of a member, within a small share of its memory for each keyspace. The
/// least recently used ones make room, and start again for their next check. Thread-safe.
final class ReadyValidators {
  /// Fractions of the limit of [MemoryUse#STATE].
  private static final int KEYSPACE_SHARE = 16;

  private static final int MEMBER_SHARE = 4;

  private final MemoryBudget budget;

  /// The least recently used one is the first.
  private final LinkedHashMap<Object, Started> kept = new LinkedHashMap<>(16, 0.75f, true);

  /// A validator in use. It ends when it is not kept and its last user has closed it.
  final class Started implements AutoCloseable {
    final WriteValidator validator;
    private final String keyspace;
    private final MemoryReservation memory;
    private final Runnable end;

    /// Counts the cache, too.
    private int users = 1;

    private Started(
        WriteValidator validator, String keyspace, MemoryReservation memory, Runnable end) {
      this.validator = validator;
      this.keyspace = keyspace;
      this.memory = memory;
      this.end = end;
    }

    @Override
    public void close() {
      boolean last;
      synchronized (ReadyValidators.this) {
        last = --users == 0;
      }
      if (last) {
        memory.close();
        end.run();
      }
    }
  }

  ReadyValidators(MemoryBudget budget) {
    this.budget = budget;
  }

  /// Returns the kept validator of `owner`. The caller closes it.
  synchronized @Nullable Started use(Object owner) {
    var started = kept.get(owner);
    if (started != null) {
      started.users++;
    }
    return started;
  }

  /// Keeps and returns a new validator of `owner`, which the caller closes. Without room to keep
  /// it, it counts as memory of its request.
  ///
  /// @param end closes the validator, and does not block
  synchronized Started add(
      Object owner, String keyspace, WriteValidator validator, long bytes, Runnable end) {
    long limit = budget.limitBytes(MemoryUse.STATE);
    var state = budget.account(MemoryUse.STATE, "validators").open();
    if (bytes == 0
        || (bytes <= limit / MEMBER_SHARE
            && shrink(
                each -> each.keyspace.equals(keyspace), Math.max(0, limit / KEYSPACE_SHARE - bytes))
            && shrink(_ -> true, limit / MEMBER_SHARE - bytes)
            && state.tryAdd(bytes))) {
      var started = new Started(validator, keyspace, state, end);
      started.users++;
      kept.put(owner, started);
      return started;
    }
    var requests = budget.account(MemoryUse.REQUESTS, keyspace);
    var memory = requests.open();
    if (!memory.tryAdd(bytes)) {
      end.run();
      throw requests.refusal(bytes);
    }
    return new Started(validator, keyspace, memory, end);
  }

  /// Ends idle validators of a group until it holds at most `bytes`. Returns whether it does.
  private boolean shrink(Predicate<Started> group, long bytes) {
    long held = kept.values().stream().filter(group).mapToLong(each -> each.memory.bytes()).sum();
    for (var rest = kept.values().iterator(); held > bytes && rest.hasNext(); ) {
      var each = rest.next();
      if (group.test(each) && each.users == 1 && each.memory.bytes() > 0) {
        held -= each.memory.bytes();
        rest.remove();
        each.close();
      }
    }
    return held <= bytes;
  }

  synchronized void remove(Object owner) {
    var started = kept.remove(owner);
    if (started != null) {
      started.close();
    }
  }
}
