package io.concordkv.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.raft.quorum.Quorum;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// A lease that lasts too long serves stale reads.
final class LeaderLeaseProperty {
  private static final int TRACKED_HEARTBEATS = 64;

  @Test
  void the_lease_starts_with_the_newest_tracked_heartbeat_that_a_quorum_has_answered() {
    RareCases.check(40, LeaderLeaseProperty::run);
  }

  private static void run(Gen gen, RareCases cases) {
    var quorum = new Quorum(new TreeSet<>(List.of(1L, 2L, 3L, 4L, 5L)), new TreeSet<>());
    int length = gen.oneOf(5, 20, 150);
    long origin = gen.anyLong();
    var lease = new LeaderLease(length, origin);
    // The times of the heartbeats, whose contexts count from 1.
    var sent = new ArrayList<Long>();
    var promised = new TreeMap<Long, Long>();
    int forgotten = 0;
    long now = 0;
    for (int step = 0; step < 400; step++) {
      now += gen.below(2);
      if (gen.oneIn(200)) {
        lease.forget();
        promised.clear();
        forgotten = sent.size();
      } else if (gen.flag()) {
        sent.add(now);
        lease.sent(sent.size(), origin + now);
      } else {
        long member = gen.between(2, 5);
        int age = gen.oneIn(length) ? 0 : gen.oneOf(1, 63, 64, 65);
        int context = Math.max(0, sent.size() - age);
        lease.acknowledged(member, context);
        if (context > forgotten && age < TRACKED_HEARTBEATS) {
          promised.merge(member, sent.get(context - 1), Math::max);
        }
      }
      var starts = promised.values().stream().sorted(Comparator.reverseOrder()).toList();
      long end = starts.size() < 2 ? 0 : starts.get(1) + length;
      cases.cover(
          "a lease after the ring has wrapped", now < end && sent.size() > TRACKED_HEARTBEATS);
      assertThat(lease.holds(origin + Math.max(now, end - 1), 1, quorum)).isEqualTo(now < end);
      assertThat(lease.holds(origin + Math.max(now, end), 1, quorum)).isFalse();
    }
  }
}
