package io.concordkv.edge.audit;

import io.concordkv.node.api.Caller;
import io.grpc.Metadata;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The users of one call, by keyspace. They come from three sources: the checks of this member, the
/// inner calls to other keyspaces, and the member that serves a call which is passed on.
final class CallUsers {
  /// A header of responses to another member. Each value is a keyspace, a blank, and its user.
  private static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("concord-user-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /// All checks of a call prove the same user, and an election makes any number of them.
  private static final int MAX_CALLERS = 8;

  private final String selected;
  private final List<Caller> callers = new ArrayList<>(1);
  private final Map<String, String> reported = new HashMap<>();

  /// @param selected the keyspace of the call
  CallUsers(String selected) {
    this.selected = selected;
  }

  /// `caller` will know the user of the selected keyspace once the node has checked it.
  synchronized void add(Caller caller) {
    if (callers.size() < MAX_CALLERS) {
      callers.add(caller);
    }
  }

  synchronized void add(String keyspace, String user) {
    if (!user.isEmpty() && reported.size() < AuditedRequest.MAX_PARTS) {
      reported.put(keyspace, user);
    }
  }

  /// Returns the user of a keyspace, or an empty name if none is proved.
  synchronized String of(String keyspace) {
    if (keyspace.equals(selected)) {
      for (var caller : callers) {
        if (!caller.principal().name().isEmpty()) {
          return caller.principal().name();
        }
      }
    }
    return reported.getOrDefault(keyspace, "");
  }

  /// Takes the users out of the headers that another member has sent.
  void take(Metadata headers) {
    var values = headers.removeAll(HEADER);
    if (values != null) {
      for (var value : values) {
        var parts = new String(value, StandardCharsets.UTF_8).split(" ", 2);
        add(parts[0], parts[parts.length - 1]);
      }
    }
  }

  /// Adds the users to the headers for the member that has passed the call on.
  synchronized void tell(Metadata headers) {
    add(selected, of(selected));
    reported.forEach((keyspace, user) -> {
      var shown = user.substring(0, Math.min(user.length(), AuditJson.MAX_TEXT + 1));
      headers.put(HEADER, (keyspace + " " + shown).getBytes(StandardCharsets.UTF_8));
    });
  }
}
