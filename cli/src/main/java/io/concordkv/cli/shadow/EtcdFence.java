package io.concordkv.cli.shadow;

import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.client.ClientException;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import java.security.SecureRandom;
import java.util.List;

/// Stops all changes of keys and leases in an etcd, with its alarm `CORRUPT`. The alarm passes
/// through etcd's log, so all members refuse the same later entries, also after a restart.
///
/// Each fence has an alarm of its own: its member id is the id of the shadow, and a random number.
/// So a late call of an earlier switch cannot lift it, and no real alarm is ever disarmed.
record EtcdFence(EtcdCluster etcd, AlarmMember alarm) {
  static EtcdFence create(EtcdCluster etcd, int shadow) {
    long id = (long) shadow << Integer.SIZE | Integer.toUnsignedLong(new SecureRandom().nextInt());
    return new EtcdFence(
        etcd, AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).setMemberID(id).build());
  }

  /// The active alarms that fences of `shadow` have raised.
  static List<EtcdFence> active(EtcdCluster etcd, int shadow) {
    return alarms(etcd).stream()
        .filter(alarm -> isFence(alarm, shadow))
        .map(alarm -> new EtcdFence(etcd, alarm))
        .toList();
  }

  /// Whether etcd has an alarm `CORRUPT` that is no fence of `shadow`.
  static boolean hasOtherAlarm(EtcdCluster etcd, int shadow) {
    return alarms(etcd).stream()
        .anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT && !isFence(alarm, shadow));
  }

  private static List<AlarmMember> alarms(EtcdCluster etcd) {
    return etcd.client().maintenance().alarms().getAlarmsList();
  }

  private static boolean isFence(AlarmMember alarm, int shadow) {
    return alarm.getAlarm() == AlarmType.CORRUPT
        && (int) (alarm.getMemberID() >>> Integer.SIZE) == shadow;
  }

  /// Raises the alarm, and sees etcd refuse a change.
  void raise() {
    var _ = etcd.client().maintenance().raise(alarm);
    try {
      // No lease has the id 0, so this call changes nothing in any case.
      var _ = etcd.client().lease().revoke(0);
    } catch (ClientException refusal) {
      if (String.valueOf(refusal.getMessage()).contains("corrupt cluster")) {
        return;
      } else if (!(refusal instanceof ClientException.Rejected rejected && rejected.isNotFound())) {
        throw refusal;
      }
    }
    throw new ShadowObstacle("etcd still accepts changes under its alarm CORRUPT");
  }

  boolean isActive() {
    return alarms(etcd).contains(alarm);
  }

  void lift() {
    var _ = etcd.client().maintenance().disarm(alarm);
  }
}
