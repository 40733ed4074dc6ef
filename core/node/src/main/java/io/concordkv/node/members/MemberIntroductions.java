package io.concordkv.node.members;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Exchanges a few bytes, the card, between the servers of all members with data. The connections
/// between members are trusted, so a server can learn here how to recognise the others at its ports
/// for clients.
///
/// A member sends its card until the receiver has responded with its own one. So a member that
/// restarts gets all cards again.
public final class MemberIntroductions implements NodeComponent {

  private static final Duration RETRY = Duration.ofMillis(200);

  private final Env env;
  private final long self;
  private final Supplier<List<Member>> members;
  private final Transport transport;
  private final TreeMap<Long, Bytes> cards = new TreeMap<>();

  /// The members that have the present card of this one.
  private final TreeSet<Long> informed = new TreeSet<>();

  /// Gets the cards of all other members at each change.
  private Consumer<SortedMap<Long, Bytes>> observer = _ -> {};

  /// This member's card.
  private Bytes own = Bytes.EMPTY;

  /// The number of cards that this member has had. While it is 0, the member has no card and
  /// ignores those of others.
  private long version;

  /// The time at which it was last sent.
  private long sentNanos;

  public MemberIntroductions(
      Env env, long self, Supplier<List<Member>> members, Transport transport) {
    this.env = env;
    this.self = self;
    this.members = members;
    this.transport = transport;
  }

  /// Sets or replaces the card of this member. Any thread may call it.
  ///
  /// @param observer gets the cards of the other members after each change, on the loop
  public void announce(Bytes card, Consumer<SortedMap<Long, Bytes>> observer) {
    env.loop()
        .post(() -> {
          this.observer = observer;
          own = card;
          version++;
          informed.clear();
          sentNanos = env.clock().nanos() - RETRY.toNanos();
        });
  }

  /// Whether `member` has data, and has sent its card. On the loop.
  public boolean knows(long member) {
    return cards.containsKey(member);
  }

  /// Does the periodic work. On the loop.
  @Override
  public void sweep() {
    if (version == 0 || env.clock().nanos() - sentNanos < RETRY.toNanos()) {
      return;
    }
    sentNanos = env.clock().nanos();
    var others = others();
    informed.retainAll(others);
    if (cards.keySet().retainAll(others)) {
      observer.accept(new TreeMap<>(cards));
    }
    for (long member : others) {
      if (!informed.contains(member) && transport.connected(member)) {
        send(member, false, version);
      }
    }
  }

  /// None for a witness, which neither serves nor passes on calls.
  private List<Long> others() {
    var full = members.get().stream().filter(member -> !member.witness()).map(Member::id).toList();
    return full.contains(self) ? full.stream().filter(id -> id != self).toList() : List.of();
  }

  private void send(long to, boolean reply, long askedVersion) {
    var payload = new ByteWriter().flag(reply).varint(askedVersion).bytes(own).finish();
    transport.send(to, FrameKind.CARD.frame(ShardMap.DEFAULT_SHARD, payload));
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.CARD);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (version > 0 && others().contains(from)) {
      var in = new ByteReader(frame.payload());
      boolean reply = in.flag();
      long askedVersion = in.varint();
      cards.put(from, in.bytes().detached());
      observer.accept(new TreeMap<>(cards));
      if (!reply) {
        send(from, true, askedVersion);
      } else if (askedVersion == version) {
        informed.add(from);
      }
    }
  }
}
