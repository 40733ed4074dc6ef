package io.concordkv.inspection.clients;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.clients.OpenWatches;
import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.sharded.ShardAccess;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.mvcc.watch.WatchStatus;
import io.concordkv.proto.v1.ClientIdentity;
import io.concordkv.proto.v1.WatcherState;
import java.util.List;

/// Visits the watches of a keyspace on this member in short steps. Between the steps the loop
/// serves other requests, so a watch that begins or ends meanwhile may be left out.
final class WatcherWalk {
  /// Limit of the watches and streams of one step.
  private static final int STEP = 500;

  private static final int MAX_KEY_BYTES = 256;

  /// The memory of a row of the page or of a group, with the longest texts.
  private static final int ROW_BYTES = 1536;

  private final OpenWatches open;
  private final InspectedKeyspace keyspace;
  private final long self;
  private final KnownMembers members;
  private final WatcherList list;
  private final MemoryReservation memory;
  private final long lastStream;
  private long nextStream;
  private long nextWatch = Long.MIN_VALUE;
  private int rows;

  /// @param memory grows with `list`
  WatcherWalk(
      OpenWatches open,
      InspectedKeyspace keyspace,
      long self,
      KnownMembers members,
      WatcherList list,
      MemoryReservation memory) {
    this.open = open;
    this.keyspace = keyspace;
    this.self = self;
    this.members = members;
    this.list = list;
    this.memory = memory;
    lastStream = open.newest();
  }

  /// Whether a stream belongs to the selected keyspace or shard.
  static boolean isIn(OpenWatches.Stream stream, InspectedKeyspace keyspace) {
    return stream.place().equals(keyspace.name())
        || ShardName.parse(stream.place()).keyspace().equals(keyspace.name());
  }

  /// Adds the next watches to the list. Returns true at the end. On the loop.
  boolean step() {
    int room = STEP;
    for (var stream : open.between(nextStream, lastStream)) {
      if (stream.number() != nextStream) {
        nextStream = stream.number();
        nextWatch = Long.MIN_VALUE;
      }
      if (room <= 0) {
        return false;
      }
      if (isIn(stream, keyspace)) {
        // One more tells where the next step begins.
        var watches = stream.handle().list(nextWatch, room + 1);
        add(stream, watches.subList(0, Math.min(room, watches.size())));
        if (watches.size() > room) {
          nextWatch = watches.getLast().id();
          return false;
        }
        room -= watches.size();
      }
      room--;
    }
    return true;
  }

  private void add(OpenWatches.Stream stream, List<WatchStatus> watches) {
    var row = describe(stream);
    long now = System.currentTimeMillis();
    for (var watch : watches) {
      var span = watch.span();
      list.add(
          row.setId(ClientIds.of(self, stream.number(), watch.id()))
              .setKey(shortened(span.key()))
              .setRangeEnd(shortened(span.end()))
              .setTruncated(Math.max(span.key().length(), span.end().length()) > MAX_KEY_BYTES)
              .setStartedUnixMillis(watch.startedMillis())
              .setAgeMillis(Math.max(0, now - watch.startedMillis()))
              .setEventsSent(watch.eventsSent())
              .setRevisionsBehind(watch.revisionsBehind())
              .build());
    }
    rows = Math.min(FirstRows.MAX_ROWS, rows + watches.size());
    long more = (long) ROW_BYTES * Math.max(rows, list.groups()) - memory.bytes();
    if (more > 0 && !memory.tryAdd(more)) {
      throw keyspace.memory().answers().refusal(more);
    }
  }

  private static ByteString shortened(Bytes key) {
    return ByteStrings.of(key).substring(0, Math.min(key.length(), MAX_KEY_BYTES));
  }

  private WatcherState.Builder describe(OpenWatches.Stream stream) {
    var call = stream.call();
    var shard = ShardName.parse(stream.place()).shard();
    var passed = PassedClient.of(call);
    var user = shard == null ? stream.sender().principal().name() : ShardAccess.userOf(call);
    return WatcherState.newBuilder()
        .setClient(
            ClientIdentity.newBuilder()
                .setAddress(PassedClient.addressOf(call))
                .setUser(ClientConnection.shortened(user))
                .setUserAgent(PassedClient.userAgentOf(call)))
        .setMember(members.nameOf(self))
        .setThrough(passed == null ? "" : members.nameOf(passed.member()))
        .setShard(shard == null ? 0 : Long.parseLong(shard));
  }
}
