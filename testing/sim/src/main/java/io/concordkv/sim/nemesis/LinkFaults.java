package io.concordkv.sim.nemesis;

import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.replica.wire.StreamFrame;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.net.NetworkQuality;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/// Network faults between nodes.
final class LinkFaults {
  private final FaultContext field;

  LinkFaults(FaultContext field) {
    this.field = field;
  }

  void weather(PlannedFault fault) {
    var chance = fault.chance();
    var one = field.victim(fault);
    var route = chance.nextInt(3) == 0 ? LinkSet.of(one.id()) : LinkSet.ALL;
    field.trouble(new NetworkFault.Foul(route, foul(chance)), fault.harmMillis());
  }

  void echo(PlannedFault fault) {
    boolean all = fault.chance().nextBoolean();
    var route = all ? LinkSet.ALL : LinkSet.to(field.victim(fault).id());
    field.trouble(new NetworkFault.Echo(route), fault.harmMillis());
  }

  void halves(PlannedFault fault) {
    var chance = fault.chance();
    var ids = field.shuffledIds(chance);
    int cut = chance.nextInt(ids.size());
    part(List.of(ids.subList(0, cut), ids.subList(cut, ids.size())), fault);
  }

  void isolateLeader(SimNode node, PlannedFault fault) {
    field.trouble(new NetworkFault.Cut(field.exile(node, fault.chance())), fault.harmMillis());
  }

  void isolate(long node, PlannedFault fault) {
    field.trouble(new NetworkFault.Cut(LinkSet.of(node)), fault.harmMillis());
  }

  void loseSite(PlannedFault fault) {
    int site = field.cluster.site(field.victim(fault));
    field.trouble(new NetworkFault.Cut(field.cluster.around(site)), fault.harmMillis());
    if (fault.chance().nextBoolean()) {
      field.cluster.inSite(site).forEach(node -> field.powerCut(node, fault.harmMillis()));
    }
  }

  void bridge(PlannedFault fault) {
    var ids = field.shuffledIds(fault.chance());
    int half = ids.size() / 2;
    var one = ids.subList(0, half + 1);
    // The node in both groups is the bridge.
    part(List.of(one, ids.subList(half, ids.size())), fault);
  }

  /// Arranges the nodes in a ring. Each node hears the next nodes behind it, just enough for a
  /// majority with itself.
  void ring(PlannedFault fault) {
    var ids = field.shuffledIds(fault.chance());
    int size = ids.size();
    int reach = size / 2;
    LinkSet far =
        (from, to) -> {
          int distance = Math.floorMod(ids.indexOf(to) - ids.indexOf(from), size);
          return ids.contains(from) && ids.contains(to) && distance > reach;
        };
    field.trouble(new NetworkFault.Cut(far), fault.harmMillis());
  }

  void oneWay(PlannedFault fault) {
    var ids = field.shuffledIds(fault.chance());
    field.trouble(
        new NetworkFault.Cut(LinkSet.link(ids.getFirst(), ids.getLast())), fault.harmMillis());
  }

  void failDials(PlannedFault fault) {
    var chance = fault.chance();
    var route = chance.nextBoolean() ? LinkSet.oneDirection(chance.nextLong()) : LinkSet.ALL;
    int usable = route.equals(LinkSet.ALL) ? chance.nextInt(Integer.MAX_VALUE) : -1;
    field.trouble(
        new NetworkFault.Undialable(route, usable, chance.nextBoolean()), fault.harmMillis());
  }

  void move(PlannedFault fault) {
    long node = field.victim(fault).id();
    field.network.move(node);
    if (fault.chance().nextBoolean()) {
      field.trouble(new NetworkFault.Undialable(LinkSet.to(node), -1, true), fault.harmMillis());
    }
  }

  void mute(PlannedFault fault) {
    long node = field.leaderOr(field.victim(fault)).id();
    boolean deaf = fault.chance().nextBoolean();
    field.trouble(
        new NetworkFault.Cut(deaf ? LinkSet.to(node) : LinkSet.from(node)), fault.harmMillis());
  }

  void deaf(PlannedFault fault, int... kinds) {
    var chance = fault.chance();
    var route = chance.nextBoolean() ? LinkSet.ALL : LinkSet.of(field.victim(fault).id());
    var lost = Arrays.stream(kinds).boxed().toList();
    field.trouble(new NetworkFault.Deaf(route, lost), fault.harmMillis());
  }

  /// Delays all messages to the leader, perhaps into another term. Its own messages may be lost.
  void lag(PlannedFault fault) {
    var chance = fault.chance();
    long node = field.leaderOr(field.victim(fault)).id();
    field.lag(node, chance.nextBoolean(), fault.harmMillis(), chance);
  }

  /// Cuts off the leader and delays the votes of one election into the next.
  void lagVotes(PlannedFault fault) {
    var votes = List.of(MessageCodec.VOTE, MessageCodec.VOTE_REPLY);
    int micros = field.elections(fault.chance());
    field.trouble(new NetworkFault.Late(LinkSet.ALL, votes, micros), fault.harmMillis());
    var leader = field.cluster.leader();
    if (leader != null) {
      field.trouble(new NetworkFault.Cut(LinkSet.of(leader.id())), fault.harmMillis());
    }
  }

  void loseHeartbeats(PlannedFault fault) {
    deaf(fault, MessageCodec.HEARTBEAT, MessageCodec.HEARTBEAT_REPLY);
  }

  void loseChunks(PlannedFault fault) {
    deaf(fault, fault.chance().nextBoolean() ? StreamFrame.CHUNK : StreamFrame.END);
  }

  void clog(LinkSet route, PlannedFault fault) {
    field.trouble(new NetworkFault.Clog(route), fault.harmMillis());
  }

  void narrow(PlannedFault fault) {
    var chance = fault.chance();
    var route = chance.nextBoolean() ? LinkSet.ALL : LinkSet.of(field.victim(fault).id());
    field.trouble(
        new NetworkFault.Narrow(route, chance.nextLong(2_000, 200_000)), fault.harmMillis());
  }

  void reset(PlannedFault fault) {
    boolean all = fault.chance().nextBoolean();
    field.network.reset(all ? LinkSet.ALL : LinkSet.of(field.victim(fault).id()));
  }

  private void part(List<List<Long>> groups, PlannedFault fault) {
    var copies = groups.stream().map(List::copyOf).toList();
    field.trouble(new NetworkFault.Cut(LinkSet.between(copies)), fault.harmMillis());
  }

  private static NetworkQuality foul(SplittableRandom chance) {
    return new NetworkQuality(
        chance.nextBoolean() ? chance.nextInt(300) : 0,
        chance.nextBoolean() ? chance.nextInt(500) : 0,
        chance.nextBoolean() ? chance.nextInt(20) : 0,
        100,
        500 + chance.nextInt(50_000),
        chance.nextBoolean() ? chance.nextInt(200) : 0,
        1 + chance.nextInt(3_000_000),
        chance.nextBoolean());
  }
}
