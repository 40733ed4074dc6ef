package io.concordkv.node.control;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Clock;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Brings the shard map to witnesses, and their labels into the map. On the loop.
///
/// A witness gets no commands, so its own state has no map. Each member with data tells it the
/// version, and the witness fetches a newer map from one of them. It keeps the map in memory only:
/// its vote is useless until it reaches a member with data. A witness without labels causes no
/// frame, unless the cluster has certificates of tenants. The frames are in
/// docs/formats/node-frames.md.
final class WitnessMaps implements NodeComponent {
  private static final long REPEAT_NANOS = 1_000_000_000;

  private final Clock clock;
  private final long self;
  private final Transport transport;
  private final ControlledShards shards;
  private final KeyspaceChanges changes;

  /// On a witness: the newest map that it has fetched.
  private ShardMap fetched = ShardMap.EMPTY;

  /// On a witness: its labels, until the map shows them.
  private SortedMap<String, String> unpublished = new TreeMap<>();

  /// The version of the shard map that the witnesses were last told.
  private long toldVersion;

  /// The time at which they are told again.
  private long nextRoundNanos;

  /// On a witness, the earliest time at which it asks for the map again.
  private long nextQuestionNanos;

  /// Counts the sendings of labels, so that each goes to the next voter.
  private int rounds;

  /// Whether the labels of a witness are being stored.
  private boolean storing;

  /// It stays true, so that witnesses also learn of the removal of the last certificate.
  private boolean hadTenants;

  WitnessMaps(
      Clock clock,
      long self,
      Transport transport,
      ControlledShards shards,
      KeyspaceChanges changes) {
    this.clock = clock;
    this.self = self;
    this.transport = transport;
    this.shards = shards;
    this.changes = changes;
    nextRoundNanos = clock.nanos();
    nextQuestionNanos = nextRoundNanos;
  }

  boolean isWitness() {
    return isWitness(self);
  }

  private boolean isWitness(long node) {
    var member = shards.cluster().member(node);
    return member != null && member.witness();
  }

  /// Sets the labels of this witness, if they name its datacenter.
  void publish(SortedMap<String, String> labels) {
    if (!ShardMap.EMPTY.node(self).with(labels).datacenter().isEmpty()) {
      unpublished = labels;
      nextRoundNanos = clock.nanos();
    }
  }

  @Override
  public void sweep() {
    var map = shards.cluster().shardMap();
    if (map.version() == toldVersion && clock.nanos() - nextRoundNanos < 0) {
      return;
    }
    toldVersion = map.version();
    nextRoundNanos = clock.nanos() + REPEAT_NANOS;
    hadTenants = hadTenants || !map.bindings().isEmpty();
    for (var member : shards.cluster().members()) {
      long id = member.id();
      if (member.witness()
          && (hadTenants || map.nodes().stream().anyMatch(node -> node.id() == id))) {
        send(id, FrameKind.MAP_VERSION, new ByteWriter().varint(toldVersion));
      }
    }
    if (!unpublished.isEmpty()) {
      sendLabels();
    }
  }

  private void sendLabels() {
    var voters =
        shards.cluster().members().stream()
            .filter(member -> member.type() == MemberType.VOTER)
            .toList();
    if (fetched.node(self).with(unpublished).equals(fetched.node(self))) {
      unpublished = new TreeMap<>();
    } else if (!voters.isEmpty()) {
      send(
          voters.get(Math.floorMod(rounds++, voters.size())).id(),
          FrameKind.WITNESS_LABELS,
          new ByteWriter()
              .list(
                  List.copyOf(unpublished.entrySet()),
                  (out, label) -> out.text(label.getKey()).text(label.getValue())));
    }
  }

  private void send(long to, FrameKind kind, ByteWriter payload) {
    transport.send(to, kind.frame(ShardMap.DEFAULT_SHARD, payload.finish()));
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.MAP_VERSION, FrameKind.WITNESS_LABELS, FrameKind.WITNESS_MAP);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (FrameKind.MAP_VERSION.matches(frame)) {
      announced(from, new ByteReader(frame.payload()).varint());
    } else if (FrameKind.WITNESS_LABELS.matches(frame)) {
      store(from, new ByteReader(frame.payload()));
    } else if (frame.payload().isEmpty()) {
      answer(from);
    } else {
      adopt(new ByteReader(frame.payload().detached()));
    }
  }

  private void announced(long from, long version) {
    if (version > fetched.version() && clock.nanos() - nextQuestionNanos >= 0) {
      nextQuestionNanos = clock.nanos() + REPEAT_NANOS;
      send(from, FrameKind.WITNESS_MAP, new ByteWriter());
    }
  }

  private void answer(long to) {
    var rows = shards.cluster().shardMap().sites().rowsForWitness();
    send(
        to,
        FrameKind.WITNESS_MAP,
        new ByteWriter().list(rows, (out, row) -> out.bytes(row.key()).bytes(row.value())));
  }

  private void adopt(ByteReader in) {
    var map = ShardMap.of(in.list(each -> new ShardMapUpdate.Row(each.bytes(), each.bytes())));
    if (map.version() > fetched.version()) {
      fetched = map;
      nextQuestionNanos = clock.nanos();
      shards.followAsWitness(map);
    }
  }

  private void store(long from, ByteReader in) {
    if (storing) {
      return;
    }
    storing = true;
    var labels = new TreeMap<String, String>();
    in.list(each -> new NodeDescriptor.Label(each.text(), each.text()))
        .forEach(label -> labels.put(label.name(), label.value()));
    changes.change(
        map -> {
          var labelled = map.node(from).with(labels);
          return isWitness(from) && !labelled.equals(map.node(from))
              ? map.sites().putWitness(labelled)
              : new ShardMapUpdate(map.version(), List.of());
        },
        Reply.from(_ -> storing = false, _ -> storing = false));
  }
}
