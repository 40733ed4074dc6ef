package io.concordkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs members on a network that loses, repeats, delays and partitions, with disks that are slow
/// and crash. The [Oracle] checks its invariants after every event. At the end all faults are
/// repaired and all members must agree.
@Tag("scaled")
final class RaftProperty {
  @Test
  void three_members_agree_under_faults() {
    run(0, 150, Fleet.of(3), 1500);
  }

  @Test
  void five_members_agree_under_faults() {
    run(10_000, 70, Fleet.of(5), 2000);
  }

  @Test
  void learners_follow_without_a_vote() {
    run(20_000, 60, Fleet.of(3).learners(2), 1500);
  }

  @Test
  void a_member_that_loses_the_end_of_its_log_loses_no_committed_entry() {
    run(30_000, 150, Fleet.of(3).damaged(4), 1500);
    run(40_000, 50, Fleet.of(5).damaged(4), 2000);
  }

  @Test
  void members_are_added_and_removed_under_faults() {
    run(50_000, 150, Fleet.of(3).changing(2), 2000);
    run(60_000, 80, Fleet.of(4).learners(1).changing(2), 2500);
  }

  @Test
  void witnesses_vote_and_acknowledge_without_commands() {
    run(70_000, 60, Fleet.of(2).witnesses(1), 1500);
    run(80_000, 80, Fleet.of(3).witnesses(1).changing(2), 2000);
  }

  @Test
  void a_lease_is_never_broken() {
    checkLeases(20);
  }

  @Tag("long")
  @Test
  void a_lease_is_never_broken_in_many_runs() {
    checkLeases(80);
  }

  private static void checkLeases(int seeds) {
    run(90_000, seeds, Fleet.of(3).withLeases(), 2000);
    run(100_000, seeds, Fleet.of(3).changing(2).withLeases(), 2000);
    run(110_000, seeds, Fleet.of(2).learners(2).changing(1).withLeases(), 2000);
  }

  private static void run(long firstSeed, int seeds, Fleet fleet, int events) {
    String only = System.getProperty("seeds", "");
    int factor = only.isEmpty() ? 1 : Integer.parseInt(only);
    for (long seed = firstSeed;
        seed < firstSeed + (long) Repetitions.of(seeds / 5, seeds) * factor;
        seed++) {
      try {
        new Run(seed, fleet).go(events);
      } catch (Error | RuntimeException failure) {
        throw new AssertionError(
            "seed " + seed + " with " + fleet + ": " + failure.getMessage(), failure);
      }
    }
  }

  private static final class Run {
    final SplittableRandom random;
    final Oracle oracle = new Oracle();
    final List<TestMember> members = new ArrayList<>();
    final List<Message> network = new ArrayList<>();
    final List<Message> held = new ArrayList<>();
    final TreeMap<Long, Long> reads = new TreeMap<>();
    final int lossPercent;
    final int duplicatePercent;
    final boolean ordered;
    final int crashPerMille;
    final boolean slowDisks;
    final Fleet fleet;
    long cut;
    long paused;
    long token;
    long value;

    Run(long seed, Fleet fleet) {
      this.fleet = fleet;
      random = new SplittableRandom(seed);
      lossPercent = random.nextBoolean() ? 0 : random.nextInt(20);
      duplicatePercent = random.nextBoolean() ? 0 : random.nextInt(30);
      ordered = random.nextBoolean();
      crashPerMille = random.nextBoolean() ? 0 : random.nextInt(15);
      slowDisks = random.nextBoolean();
      boolean preVote = random.nextInt(4) > 0;
      boolean checkQuorum = fleet.leases() || random.nextInt(4) > 0;
      long maxAppend = random.nextBoolean() ? 100 : 1 << 20;
      int inflight = random.nextBoolean() ? 2 : 256;
      boolean preferring = random.nextInt(4) == 0;
      long margin = fleet.changes() && random.nextBoolean() ? 3 : 0;
      var founders = fleet.configuration();
      for (long id = 1; id <= fleet.size(); id++) {
        var config =
            new RaftConfig(
                id,
                10,
                1,
                maxAppend,
                inflight,
                1 << 20,
                1 << 20,
                200,
                1 << 20,
                seed % 3 == 0 ? 5 : 0,
                preVote,
                checkQuorum,
                false,
                preferring ? random.nextInt(11) : RaftConfig.HIGHEST_PRIORITY,
                margin,
                0);
        if (fleet.leases()) {
          config = config.withLease(TestMember.TICK, 10);
        }
        var disk = new TestDisk(founders.members().contains(id) ? founders : Configuration.EMPTY);
        members.add(new TestMember(config, seed * 1000 + id * 100, disk, network::add, oracle));
      }
      oracle.watch(members);
      members.forEach(TestMember::start);
    }

    void go(int events) {
      for (int i = 0; i < events; i++) {
        event();
      }
      heal();
    }

    void event() {
      var member = members.get(random.nextInt(members.size()));
      if (fleet.leases()) {
        passTime();
        if (member.id == paused) {
          return;
        }
      }
      int dice = random.nextInt(1000);
      if (dice < crashPerMille) {
        if (member.up()) {
          member.crash(random.nextInt(3));
        }
      } else if (dice < crashPerMille + fleet.damagePerMille()) {
        damage(member);
      } else if (!member.up()) {
        if (random.nextInt(10) == 0) {
          member.start();
        }
      } else if (dice < 40) {
        cut = random.nextBoolean() ? 0 : random.nextLong();
      } else if (dice < 45) {
        long to = 1L + random.nextInt(members.size());
        member.call(node -> node.transferLeadership(to));
      } else if (dice < 50) {
        member.trim(member.node().status().applied() - random.nextInt(5));
      } else if (dice < 55) {
        long lost = 1L + random.nextInt(members.size());
        member.call(node -> node.reportUnreachable(lost));
        member.call(node -> node.leaderLost(lost));
        member.connected(other -> other != lost, random.nextBoolean());
      } else if (dice < 60) {
        member.node().reportSnapshot(1L + random.nextInt(members.size()), random.nextBoolean());
      } else if (dice < 70 && fleet.changes()) {
        member.change(fleet.change(random));
      } else if (dice < 78 && fleet.leases()) {
        paused = random.nextInt(3) == 0 ? 0 : member.id;
      } else if (dice < 95 && fleet.leases() && fleet.changes()) {
        changeReign();
      } else if (dice < 250) {
        tick(member);
      } else if (dice < 330) {
        propose(member);
      } else if (dice < 370) {
        read(member);
      } else if ((dice < 400 && !slowDisks) || dice < 372) {
        member.settle();
      } else if (dice < 550) {
        turn(member);
      } else if (dice < 650) {
        member.persist();
      } else if (dice < 700) {
        member.apply(1 + random.nextInt(3));
      } else {
        deliver();
      }
      if (member.up() && random.nextBoolean()) {
        turn(member);
      }
      if (member.up()) {
        oracle.check(member);
      }
    }

    /// Asks the leader for something that its lease must not survive: a transfer of leadership, or
    /// a change of the members.
    void changeReign() {
      long to = 1L + random.nextInt(members.size());
      var change = fleet.change(random);
      boolean transfer = random.nextInt(3) == 0;
      for (var member : members) {
        if (member.up() && member.id != paused && member.node().status().role() == Role.LEADER) {
          if (transfer) {
            member.call(node -> node.transferLeadership(to));
          } else {
            member.change(change);
          }
        }
      }
    }

    /// With leases, time advances for all members, and no member counts ticks faster than time.
    void tick(TestMember member) {
      long tick = TestMember.TICK.toNanos();
      if (!fleet.leases()) {
        member.tick();
      } else if (member.nowNanos - member.tickedNanos >= tick) {
        member.tickedNanos = member.nowNanos;
        member.tick();
        member.nowNanos -= tick;
      }
    }

    /// Clocks run at slightly different speeds.
    void passTime() {
      long passed = random.nextLong(TestMember.TICK.toNanos() / 8);
      for (var member : members) {
        member.nowNanos += passed + passed * (member.id % 3 - 1) / 25;
      }
    }

    void turn(TestMember member) {
      var ready = member.turn();
      if (ready == null) {
        return;
      }
      for (var state : ready.readStates()) {
        var invoked = reads.get(state.token());
        // I12: a read at the returned index sees all entries that were committed when the read was
        // requested.
        if (invoked != null && state.index() > 0) {
          assertThat(state.index()).as("read %d", state.token()).isGreaterThanOrEqualTo(invoked);
        }
      }
    }

    void propose(TestMember member) {
      var commands = new ArrayList<Bytes>();
      for (int i = random.nextInt(3); i >= 0; i--) {
        commands.add(Bytes.of("v" + value++));
      }
      member.propose(commands);
    }

    void read(TestMember member) {
      reads.put(++token, oracle.lastCommitted());
      member.call(node -> node.readIndex(token));
    }

    void damage(TestMember member) {
      boolean others = members.stream().anyMatch(m -> m != member && m.distrusted());
      if (others || member.distrusted() || member.disk.entries.size() < 2) {
        return;
      }
      oracle.damaged();
      member.crash(0);
      long cutAt =
          member.disk.last() - 1 - random.nextInt(Math.min(5, member.disk.entries.size() - 1));
      member.disk.cut(Math.max(cutAt, member.disk.start.last().index() + 1));
      member.suspect = true;
      member.start();
    }

    void deliver() {
      if (network.isEmpty()) {
        return;
      }
      int at = ordered ? 0 : random.nextInt(Math.min(20, network.size()));
      var message = network.remove(at);
      if (random.nextInt(100) < duplicatePercent) {
        if (random.nextInt(4) == 0) {
          held.add(message);
        } else {
          network.add(message);
        }
      }
      if (!held.isEmpty() && random.nextInt(50) == 0) {
        network.add(held.remove(random.nextInt(held.size())));
      }
      // A leader that continues after a lost order must not rely on its lease.
      boolean order = fleet.leases() && message instanceof Message.TimeoutNow;
      if (random.nextInt(100) < (order ? 70 : lossPercent) || isCut(message.from(), message.to())) {
        if (message instanceof Message.InstallSnapshot) {
          reportSnapshot(message, false);
        }
        return;
      }
      hand(message);
    }

    void hand(Message message) {
      for (var member : members) {
        if (member.id == message.to() && member.up() && member.id != paused) {
          if (message instanceof Message.InstallSnapshot) {
            reportSnapshot(message, true);
          }
          member.step(message);
          oracle.check(member);
        }
      }
    }

    /// Reports the result of a snapshot transfer to the sender's driver.
    void reportSnapshot(Message message, boolean delivered) {
      for (var member : members) {
        if (member.id == message.from() && member.up()) {
          member.node().reportSnapshot(message.to(), delivered);
        }
      }
    }

    boolean isCut(long from, long to) {
      return (cut >>> ((from * 7 + to) % 60) & 3) == 3;
    }

    void heal() {
      cut = 0;
      paused = 0;
      for (var member : members) {
        if (!member.up()) {
          member.start();
        }
        for (long id = 1; id <= members.size(); id++) {
          member.node().reportSnapshot(id, false);
        }
      }
      boolean agreed = false;
      for (int round = 0; round < 400 && !agreed; round++) {
        members.forEach(TestMember::tick);
        if (round == 100) {
          members.forEach(this::propose);
        }
        for (int i = 0; i < 30 && (i == 0 || !network.isEmpty()); i++) {
          for (var member : members) {
            turn(member);
            member.settle();
          }
          var waiting = List.copyOf(network);
          network.clear();
          waiting.forEach(this::hand);
        }
        agreed = round > 120 && agreed();
      }
      assertThat(agreed).as("all agree once healed: %s", describe()).isTrue();
    }

    /// Whether all members have the same log and leader, and no work is in progress.
    boolean agreed() {
      for (var leader : members) {
        var lead = leader.node().status();
        var now = lead.configuration();
        if (lead.role() == Role.LEADER
            && !now.joint()
            && now.members().stream().allMatch(id -> follows(members.get((int) (id - 1)), lead))) {
          return true;
        }
      }
      return false;
    }

    static boolean follows(TestMember member, RaftStatus lead) {
      var s = member.node().status();
      return s.last().equals(lead.last())
          && s.applied() == lead.last().index()
          && !s.suspect()
          && s.leader() == lead.id()
          && s.configuration().equals(lead.configuration());
    }

    List<RaftStatus> describe() {
      return members.stream().map(m -> m.node().status()).toList();
    }
  }
}
