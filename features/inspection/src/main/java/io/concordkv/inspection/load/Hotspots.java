package io.concordkv.inspection.load;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.call.CallObserver;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotKeysResponse;
import io.concordkv.proto.v1.SlowRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The slow requests and the hot keys of all keyspaces on this member. Any thread may call it.
public final class Hotspots implements CallObserver {
  private final HostedKeyspaces keyspaces;
  private final SlowRequestRing slow = new SlowRequestRing();
  private final HotKeys hot;

  public Hotspots(HostedKeyspaces keyspaces, MemoryBudget memory) {
    this.keyspaces = keyspaces;
    hot = new HotKeys(System::nanoTime, memory);
  }

  @Override
  public void slow(String name, SlowRequest.Builder call, @Nullable Message request) {
    var selected = ShardName.parse(name);
    long id;
    try {
      id = keyspaces.id(selected.keyspace());
    } catch (ConcordException dropped) {
      return;
    }
    slow.add(id, call.setShard(shard(selected)), request);
  }

  @Override
  public void answered(String name, Message request, MessageLite answer) {
    if (hot.isCounting()) {
      var selected = ShardName.parse(name);
      hot.add(selected.keyspace(), shard(selected), request, answer);
    }
  }

  private static long shard(ShardName name) {
    var shard = name.shard();
    return shard == null ? 0 : Long.parseUnsignedLong(shard);
  }

  List<SlowRequest> slowRequests(String keyspace) {
    return slow.read(keyspaces.id(keyspace));
  }

  HotKeysResponse hotKeys(String keyspace, HotKeysRequest request) {
    return hot.read(keyspace, keyspaces.id(keyspace), request);
  }
}
