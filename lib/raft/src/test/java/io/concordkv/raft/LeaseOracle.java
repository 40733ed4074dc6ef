package io.concordkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Checks after every event what the read lease of a leader rests on. A wrong lease shows at once,
/// and not only when another member is elected and a client reads in that moment.
///
/// - A quorum of the voters has responded to heartbeats that the leader sent within the last
///   election timeout. Each of them abstains from elections for that time.
/// - The leader has ordered no election in its term, since voters ignore their promises for it.
final class LeaseOracle {
  /// A leader in its term.
  private record Reign(long leader, long term) {}

  private record Beat(Reign reign, long context) {}

  private record Promise(Reign reign, long voter) {}

  /// When each heartbeat was sent first, by the clock of the leader.
  private final Map<Beat, Long> beats = new HashMap<>();

  /// When the newest heartbeat was sent that a member has responded, by the clock of the leader.
  private final Map<Promise, Long> promises = new HashMap<>();

  private final Set<Reign> ordered = new HashSet<>();

  void sent(TestMember member, Message message) {
    switch (message) {
      case Message.Heartbeat beat ->
          beats.putIfAbsent(
              new Beat(new Reign(beat.from(), beat.term()), beat.context()), member.nowNanos);
      case Message.HeartbeatReply reply when reply.leaseNanos() > 0 -> {
        var reign = new Reign(reply.to(), reply.term());
        var sent = beats.get(new Beat(reign, reply.context()));
        if (sent != null && reply.context() != 0) {
          promises.merge(new Promise(reign, reply.from()), sent, Math::max);
        }
      }
      case Message.TimeoutNow order -> ordered.add(new Reign(order.from(), order.term()));
      default -> {}
    }
  }

  void check(TestMember member) {
    if (member.config.leaseNanos() == 0 || !member.node().leaseHolds(member.nowNanos)) {
      return;
    }
    var now = member.node().status();
    var reign = new Reign(member.id, now.hardState().term());
    assertThat(ordered).as("leaders without a lease").doesNotContain(reign);
    long timeout = member.config.electionTicks() * TestMember.TICK.toNanos();
    var supporters =
        now.configuration().members().stream()
            .filter(id -> id == member.id || member.nowNanos - sent(reign, id) < timeout)
            .toList();
    assertThat(Reference.quorum(now.configuration(), supporters))
        .as("%s has the promises of a quorum, not only of %s", now, supporters)
        .isTrue();
  }

  /// Far in the past for a member without a promise.
  private long sent(Reign reign, long voter) {
    return promises.getOrDefault(new Promise(reign, voter), Long.MIN_VALUE / 2);
  }
}
