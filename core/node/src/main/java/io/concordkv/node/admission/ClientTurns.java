package io.concordkv.node.admission;

import io.concordkv.node.api.Caller;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The waiting calls of a shard, by connection. The connection with the least recent load goes
/// next, and the calls of one connection keep their order.
///
/// Invariant: `ready` has exactly the connections with waiting calls. Their load changes only while
/// they are outside of it.
final class ClientTurns<C> {
  /// A connection is light if the heaviest one has this many times its load.
  static final int LIGHT_FACTOR = 8;

  /// A connection that has called while its shard was busy.
  static final class Client<C> {
    final String description;
    private final long number;
    private final LinkedHashSet<C> calls = new LinkedHashSet<>();

    /// Admitted rows. They halve in each period.
    private long load;

    private boolean called;

    private Client(long number, String description) {
      this.number = number;
      this.description = description;
    }

    boolean waits() {
      return !calls.isEmpty();
    }

    C first() {
      return calls.getFirst();
    }
  }

  private final TreeMap<Long, Client<C>> clients = new TreeMap<>();
  private final TreeSet<Client<C>> ready =
      new TreeSet<>(
          Comparator.<Client<C>>comparingLong(client -> client.load)
              .thenComparingLong(client -> client.number));
  private @Nullable Client<C> heaviest;
  private long load;
  private long created;

  Client<C> of(Caller caller) {
    return clients.computeIfAbsent(
        caller.connection(), _ -> new Client<>(created++, caller.describeClient()));
  }

  /// Whether `client` stays far below the heaviest connection with further `rows`.
  boolean isLight(Client<C> client, long rows) {
    return heaviest != null && (client.load + rows) * LIGHT_FACTOR <= heaviest.load;
  }

  void add(Client<C> client, C call) {
    client.calls.add(call);
    ready.add(client);
  }

  void remove(Client<C> client, C call) {
    client.calls.remove(call);
    if (!client.waits()) {
      ready.remove(client);
    }
  }

  /// The call whose turn it is. There must be one.
  C next() {
    return ready.getFirst().first();
  }

  void charge(Client<C> client, long rows) {
    boolean waits = client.waits() && ready.remove(client);
    client.load += rows;
    client.called = true;
    load += rows;
    if (waits) {
      ready.add(client);
    }
    if (heaviest == null || client.load > heaviest.load) {
      heaviest = client;
    }
  }

  /// Ends a period: halves all loads, and forgets idle connections. Returns whether a light
  /// connection has called in it.
  boolean age() {
    boolean light = clients.values().stream().anyMatch(each -> each.called && isLight(each, 0));
    ready.clear();
    load = 0;
    for (var client : clients.values()) {
      client.load /= 2;
      client.called = false;
      load += client.load;
      if (client.waits()) {
        ready.add(client);
      }
    }
    clients.values().removeIf(client -> client.load == 0 && !client.waits());
    return light;
  }

  /// Forgets all connections. No call may wait.
  void clear() {
    clients.clear();
    heaviest = null;
    load = 0;
  }

  /// Empty: unknown.
  String heaviestClient() {
    return heaviest == null ? "" : heaviest.description;
  }

  int heaviestPercent() {
    return heaviest == null || load == 0 ? 0 : (int) (100 * heaviest.load / load);
  }
}
