package io.concordkv.sim.shadow;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// An etcd cluster of release 3.4 to 3.7. Each revision creates one key.
///
/// Each member derives its refusals from the alarms. Since 3.6, and at a start, it uses all of
/// them. Before, the first alarm of a type replaces the refusals, and the end of the last one
/// clears them.
final class EtcdModel {
  private static final long LEASE_NANOS = Duration.ofSeconds(15).toNanos();

  final long id;
  final int minor;
  final List<Server> members = new ArrayList<>();

  /// The key of each revision from 2 on.
  final List<String> keys;

  final List<AlarmMember> alarms = new ArrayList<>();
  final List<String> roles = new ArrayList<>();
  long compactRevision;

  /// The last renewal of its lease. An expiry takes a revision.
  long renewedNanos;

  /// Whether the operator has lifted the fence, or has exposed a member without one.
  boolean tampered;

  final class Server {
    final long id;
    final String machine;
    int port = 2379;
    int advertisedPort = port;
    boolean running = true;
    boolean frozen;

    /// Whether a supervisor is about to start it.
    boolean restarting;

    long applied;
    private AlarmType refusal = AlarmType.NONE;

    private Server(long id, String machine) {
      this.id = id;
      this.machine = machine;
    }

    EtcdModel cluster() {
      return EtcdModel.this;
    }

    String address() {
      return machine + ":" + port;
    }

    boolean responds() {
      return running && !frozen;
    }

    boolean serves() {
      return responds() && hasQuorum();
    }

    /// `NOSPACE` still allows deletions.
    boolean isFenced() {
      return refusal == AlarmType.CORRUPT;
    }

    boolean acceptsPuts() {
      return serves() && refusal == AlarmType.NONE;
    }

    void start() {
      refusal = running ? refusal : strongestAlarm();
      running = true;
      frozen = false;
      restarting = false;
      replicate();
    }

    void stop() {
      running = false;
      frozen = false;
      restarting = false;
    }

    ResponseHeader header() {
      return ResponseHeader.newBuilder()
          .setClusterId(cluster().id)
          .setMemberId(id)
          .setRevision(applied)
          .build();
    }
  }

  EtcdModel(long id, int minor, int size, List<String> keys, long nowNanos) {
    this.id = id;
    this.minor = minor;
    this.keys = new ArrayList<>(keys);
    renewedNanos = nowNanos;
    for (int i = 0; i < size; i++) {
      members.add(new Server(10 * id + i, "etcd" + id + "-" + i));
    }
    replicate();
  }

  long revision() {
    return keys.size() + 1L;
  }

  boolean hasQuorum() {
    return members.stream().filter(Server::responds).count() > members.size() / 2;
  }

  private void replicate() {
    members.stream()
        .filter(Server::serves)
        .forEach(member -> {
          member.applied = revision();
          member.advertisedPort = member.port;
        });
  }

  void put(String key) {
    keys.add(key);
    replicate();
  }

  /// A new leader gives a lease its full time.
  void expireLease(long nowNanos) {
    if (!hasQuorum()) {
      renewedNanos = nowNanos;
    } else if (nowNanos - renewedNanos > LEASE_NANOS
        && members.stream().noneMatch(Server::isFenced)) {
      renewedNanos = nowNanos;
      put("expiry-" + nowNanos);
    }
  }

  private boolean has(AlarmType type) {
    return alarms.stream().anyMatch(alarm -> alarm.getAlarm() == type);
  }

  private AlarmType strongestAlarm() {
    return Stream.of(AlarmType.CORRUPT, AlarmType.NOSPACE)
        .filter(this::has)
        .findFirst()
        .orElse(AlarmType.NONE);
  }

  void setAlarm(AlarmMember alarm, boolean active) {
    var type = alarm.getAlarm();
    boolean before = has(type);
    alarms.remove(alarm);
    if (active) {
      alarms.add(alarm);
    }
    if (has(type) != before) {
      var replacement = active ? type : AlarmType.NONE;
      members.forEach(member -> member.refusal = minor >= 6 ? strongestAlarm() : replacement);
    }
  }
}
