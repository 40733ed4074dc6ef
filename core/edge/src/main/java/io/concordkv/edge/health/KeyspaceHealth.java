package io.concordkv.edge.health;

import java.util.Collection;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Runs named checks of one keyspace. Any thread may call it.
public interface KeyspaceHealth {
  String SERIALIZABLE_READ = "serializable_read";
  String LINEARIZABLE_READ = "linearizable_read";
  String DATA_CORRUPTION = "data_corruption";
  String NON_LEARNER = "non_learner";

  /// Fails in a standby cluster, which passes all other checks.
  String PRIMARY = "primary";

  /// Fails while the disk is full or nearly full. Readiness does not depend on it, since clients
  /// must still be able to delete keys.
  String DISK_SPACE = "disk_space";

  /// The check of `/health`: no alarm, and a linearizable read.
  String HEALTH = "health";

  /// The check of `/health` with a serializable read.
  String SERIALIZABLE_HEALTH = "serializable_health";

  /// Precedes the name of a check as a service of `grpc.health.v1.Health/Check`.
  String SERVICE = "concordkv.check/";

  /// Reports the problem to `then`, on any thread. The text is empty if there is none. Returns at
  /// once.
  void check(String name, Consumer<String> then);

  /// The name of the check of `/health` that ignores the alarms `excluded`.
  static String health(boolean serializable, Collection<String> excluded) {
    return excluded.stream()
        .filter(type -> type.matches("NOSPACE|CORRUPT|-?[0-9]{1,10}"))
        .map(type -> "," + type)
        .distinct()
        .sorted()
        .collect(Collectors.joining("", serializable ? SERIALIZABLE_HEALTH : HEALTH, ""));
  }
}
