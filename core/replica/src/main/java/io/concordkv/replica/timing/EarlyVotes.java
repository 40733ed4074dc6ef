package io.concordkv.replica.timing;

import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.transport.Frame;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.function.BiConsumer;

/// Requests for votes in groups whose replica here is still opening.
///
/// The members of a new group open their replicas at slightly different times, and the first one
/// campaigns at once. Without this, its requests would be lost, and it would ask again only after a
/// timeout. A late delivery is harmless: the network may delay any message.
public final class EarlyVotes {
  private static final int MAX_GROUPS = 4096;

  /// Two members of a group may ask before a third one is open.
  private static final int MAX_OF_GROUP = 4;

  private final LinkedHashMap<Long, ArrayDeque<Request>> groups = new LinkedHashMap<>();

  private record Request(long from, Frame frame) {}

  /// Keeps a frame if it is a request for a vote. The oldest ones give way to new ones.
  public void add(long from, Frame frame) {
    if (frame.kind() != MessageCodec.VOTE) {
      return;
    }
    var requests = groups.computeIfAbsent(frame.group(), _ -> new ArrayDeque<>(1));
    if (requests.size() == MAX_OF_GROUP) {
      requests.remove();
    }
    requests.add(new Request(from, frame));
    if (groups.size() > MAX_GROUPS) {
      groups.pollFirstEntry();
    }
  }

  /// Removes the requests of a group and passes them to `receiver`.
  public void take(long group, BiConsumer<Long, Frame> receiver) {
    var requests = groups.isEmpty() ? null : groups.remove(group);
    if (requests != null) {
      requests.forEach(request -> receiver.accept(request.from, request.frame));
    }
  }
}
