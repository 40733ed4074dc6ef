package io.concordkv.shadow;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.v1.OldEtcd;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Stops all changes of keys and leases in an etcd, with its alarm `CORRUPT`. The alarm passes
/// through etcd's log, so all members refuse the same later entries, also after a restart.
///
/// Each fence has an alarm of its own: its member id is the id of the shadow, and a random number.
/// So a late call of an earlier switch cannot lift it, and no real alarm is ever disarmed.
///
/// Before etcd 3.6, raising the first or disarming the last `NOSPACE` alarm cancels the effect of
/// `CORRUPT`. There the fence first raises a `NOSPACE` alarm, so that no other is first or last.
record EtcdFence(EtcdAccess.Calls etcd, long cluster, long id) {
  static EtcdFence of(EtcdAccess.Calls etcd, long cluster, int shadow, int number) {
    return new EtcdFence(
        etcd, cluster, (long) shadow << Integer.SIZE | Integer.toUnsignedLong(number));
  }

  /// The active alarms that fences of `shadow` have raised.
  static List<AlarmMember> active(EtcdAccess.Calls etcd, int shadow) {
    return etcd.alarms().stream().filter(alarm -> isFence(alarm, shadow)).toList();
  }

  /// The active alarms that may be fences, for a caller that does not know the shadow. The alarm
  /// `CORRUPT` of a removed member looks the same.
  static List<AlarmMember> possible(EtcdAccess.Calls etcd) {
    var members = etcd.members();
    var alarms = etcd.alarms();
    return alarms.stream()
        .filter(alarm -> alarm.getMemberID() >> Integer.SIZE > 0)
        .filter(alarm -> alarms.contains(alarm.toBuilder().setAlarm(AlarmType.CORRUPT).build()))
        .filter(alarm -> members.stream().noneMatch(each -> each.getID() == alarm.getMemberID()))
        .toList();
  }

  /// Whether etcd has an alarm of `type` that is no fence of `shadow`.
  static boolean hasOtherAlarm(EtcdAccess.Calls etcd, AlarmType type, int shadow) {
    return etcd.alarms().stream()
        .anyMatch(alarm -> alarm.getAlarm() == type && !isFence(alarm, shadow));
  }

  private static boolean isFence(AlarmMember alarm, int shadow) {
    return shadow != 0 && (int) (alarm.getMemberID() >>> Integer.SIZE) == shadow;
  }

  /// A probe of the fence at one address.
  ///
  /// @param holds whether the member has the fence, or null if it has not told
  record Proof(String address, @Nullable Boolean holds) {}

  static List<Proof> probe(ShadowHost host, EtcdAccess etcd, List<String> addresses)
      throws InterruptedException {
    return host.map(
        addresses,
        address -> {
          try {
            return new Proof(address, etcd.at(address).refusesChanges());
          } catch (RuntimeException silent) {
            return new Proof(address, null);
          }
        });
  }

  static Optional<String> first(List<Proof> proofs, boolean holds) {
    return proofs.stream()
        .filter(each -> Objects.equals(each.holds, holds))
        .map(Proof::address)
        .findFirst();
  }

  private AlarmMember alarm(AlarmType type) {
    return AlarmMember.newBuilder().setAlarm(type).setMemberID(id).build();
  }

  /// Never leaves an alarm in another store, to which the address may lead by now.
  void raise(OldEtcd old) {
    boolean same = etcd.header().getClusterId() == cluster;
    for (var type : List.of(AlarmType.NOSPACE, AlarmType.CORRUPT)) {
      if (same
          && (type == AlarmType.CORRUPT || !old.getIndependentAlarms())
          && etcd.raise(alarm(type)) != cluster) {
        etcd.disarm(alarm(type));
        same = false;
      }
    }
    if (!same) {
      throw new ShadowObstacle("another store responds at the address of etcd");
    }
  }

  /// Only the first `CORRUPT` alarm takes effect, so those without an effect must go before.
  void restore(OldEtcd old) {
    raise(old);
    if (!etcd.refusesChanges()) {
      active(etcd, old.getFence()).stream()
          .filter(each -> each.getAlarm() == AlarmType.CORRUPT)
          .forEach(etcd::disarm);
      raise(old);
      requireRefusal();
    }
  }

  private void requireRefusal() {
    if (!etcd.refusesChanges()) {
      throw new ShadowObstacle("etcd still accepts changes under its alarm CORRUPT");
    }
  }

  /// Fails unless this fence is active, and all members that respond refuse a change.
  void prove(ShadowHost host, EtcdAccess access, OldEtcd old) throws InterruptedException {
    if (!etcd.alarms().contains(alarm(AlarmType.CORRUPT))) {
      throw new ShadowObstacle("somebody has disarmed the alarm that fences etcd");
    }
    requireRefusal();
    var open = first(probe(host, access, EtcdSurvey.ownAddresses(old)), false);
    if (open.isPresent()) {
      throw new ShadowObstacle(open.get() + " still accepts changes under its alarm CORRUPT");
    }
  }

  void lift() {
    etcd.disarm(alarm(AlarmType.CORRUPT));
    etcd.disarm(alarm(AlarmType.NOSPACE));
  }
}
