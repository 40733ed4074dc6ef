package io.concordkv.edge.keyspace;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.edge.forward.MemberLiveness;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The connections of this node to the client addresses of other nodes. Any thread may call it.
///
/// A connection opens with its first call, and closes when it is idle.
public final class NodeChannels implements AutoCloseable {
  private final LongFunction<@Nullable NetworkUrl> addresses;
  private final Function<NetworkUrl, ManagedChannel> dial;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final MemberLiveness liveness = new MemberLiveness();

  /// @param dial creates a channel to an address
  public NodeChannels(KnownMembers members, Function<NetworkUrl, ManagedChannel> dial) {
    this(members::url, dial);
  }

  /// @param addresses returns the address of a node, or null if it is unknown
  NodeChannels(
      LongFunction<@Nullable NetworkUrl> addresses, Function<NetworkUrl, ManagedChannel> dial) {
    this.addresses = addresses;
    this.dial = dial;
  }

  /// Returns the channel to one of `nodes`: to a connected one, or else to one that has not failed,
  /// or else to any. Returns null if no address is known.
  ///
  /// If all have failed, the next calls dial them again.
  public @Nullable Channel to(List<Long> nodes) {
    var known = channels(nodes);
    if (known.stream().skip(1).anyMatch(each -> each.getState(false) == ConnectivityState.READY)) {
      // The first node is the nearest. Later calls return to it once it is connected.
      var _ = known.getFirst().getState(true);
    }
    for (var wanted : List.of(ConnectivityState.READY, ConnectivityState.IDLE)) {
      for (var channel : known) {
        if (channel.getState(false) == wanted) {
          return channel;
        }
      }
    }
    for (var channel : known) {
      if (channel.getState(false) == ConnectivityState.CONNECTING) {
        return channel;
      }
    }
    // gRPC would refuse calls until the end of its back-off, which grows to 2 minutes. The channels
    // are replaced, because `enterIdle` lets concurrent calls throw.
    // Unlike `removeAll`, this spares a new channel that another thread has just stored.
    channels.values().removeIf(known::contains);
    known.forEach(ManagedChannel::shutdown);
    return channels(nodes).stream().findFirst().orElse(null);
  }

  private List<ManagedChannel> channels(List<Long> nodes) {
    var known = new ArrayList<ManagedChannel>();
    for (long node : nodes) {
      var url = addresses.apply(node);
      if (url != null) {
        known.add(channels.computeIfAbsent(url.toString(), _ -> dial.apply(url)));
      }
    }
    return known;
  }

  MemberLiveness liveness() {
    return liveness;
  }

  /// Lets further calls use new channels. Open calls go on.
  public void renew() {
    retain(List.of());
  }

  /// Closes the channels to all but the current addresses of `nodes`. Open calls go on.
  public void retain(List<Long> nodes) {
    liveness.retain(nodes);
    var unused = new HashSet<>(channels.keySet());
    for (long node : nodes) {
      var url = addresses.apply(node);
      if (url != null) {
        unused.remove(url.toString());
      }
    }
    for (var address : unused) {
      var old = channels.remove(address);
      if (old != null) {
        old.shutdown();
      }
    }
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }
}
