package io.concordkv.shadow;

import static io.concordkv.proto.etcdserverpb.AlarmType.CORRUPT;
import static io.concordkv.proto.etcdserverpb.AlarmType.NOSPACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.OldEtcd;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The alarms that a fence raises and disarms. It must never touch those of others.
final class EtcdFenceTest {
  private static final long CLUSTER = 5;
  private static final int SHADOW = 7;
  private static final long MEMBER = 3L << 40;
  private static final OldEtcd BEFORE_3_6 = OldEtcd.newBuilder().setFence(SHADOW).build();

  private final Alarms etcd = new Alarms();
  private final EtcdFence fence = EtcdFence.of(etcd, CLUSTER, SHADOW, -1);

  /// As in etcd before 3.6, only the first alarm of a type takes effect.
  private static final class Alarms implements EtcdAccess.Calls {
    final List<AlarmMember> active = new ArrayList<>();
    long cluster = CLUSTER;

    /// The cluster that responds from the next raised alarm on.
    long nextCluster = CLUSTER;

    boolean refuses;
    boolean obeys = true;

    @Override
    public long raise(AlarmMember alarm) {
      if (active.stream().noneMatch(each -> each.getAlarm() == alarm.getAlarm())) {
        refuses = obeys && alarm.getAlarm() == CORRUPT;
      }
      if (!active.contains(alarm)) {
        active.add(alarm);
      }
      cluster = nextCluster;
      return cluster;
    }

    @Override
    public void disarm(AlarmMember alarm) {
      active.remove(alarm);
    }

    @Override
    public List<AlarmMember> alarms() {
      return List.copyOf(active);
    }

    @Override
    public boolean refusesChanges() {
      return refuses;
    }

    @Override
    public ResponseHeader header() {
      return ResponseHeader.newBuilder().setClusterId(cluster).build();
    }

    @Override
    public List<Member> members() {
      return List.of(Member.newBuilder().setID(MEMBER).build());
    }

    @Override
    public String version() {
      return "3.5.0";
    }

    @Override
    public List<String> roles() {
      return List.of();
    }

    @Override
    public void addRole(String name) {
      throw new UnsupportedOperationException();
    }

    @Override
    public String usersStamp() {
      return "";
    }
  }

  private static AlarmMember alarm(AlarmType type, long member) {
    return AlarmMember.newBuilder().setAlarm(type).setMemberID(member).build();
  }

  @Test
  void a_fence_raises_and_lifts_only_its_own_alarms() {
    var others = List.of(alarm(CORRUPT, MEMBER), alarm(CORRUPT, 9), alarm(NOSPACE, MEMBER + 1));
    var own = List.of(alarm(NOSPACE, fence.id()), alarm(CORRUPT, fence.id()));
    fence.raise(BEFORE_3_6);
    assertThat(EtcdFence.hasOtherAlarm(etcd, CORRUPT, SHADOW)).isFalse();
    etcd.active.add(others.getLast());
    assertThat(EtcdFence.hasOtherAlarm(etcd, CORRUPT, SHADOW)).isFalse();
    etcd.active.addAll(others.subList(0, 2));

    assertThat(EtcdFence.active(etcd, SHADOW)).isEqualTo(own);
    assertThat(EtcdFence.active(etcd, 0)).isEmpty();
    assertThat(EtcdFence.possible(etcd)).isEqualTo(own);
    assertThat(EtcdFence.hasOtherAlarm(etcd, CORRUPT, SHADOW)).isTrue();
    fence.lift();
    assertThat(etcd.active).containsExactlyInAnyOrderElementsOf(others);
  }

  @Test
  void an_etcd_with_independent_alarms_gets_only_corrupt() {
    fence.raise(BEFORE_3_6.toBuilder().setIndependentAlarms(true).build());
    assertThat(etcd.active).containsExactly(alarm(CORRUPT, fence.id()));
  }

  @Test
  void another_store_at_the_address_keeps_no_alarm() {
    etcd.nextCluster = CLUSTER + 1;
    // The first call meets that store when it raises an alarm, and the second one before.
    for (int call = 0; call < 2; call++) {
      assertThatThrownBy(() -> fence.raise(BEFORE_3_6)).hasMessageContaining("another store");
      assertThat(etcd.active).isEmpty();
    }
  }

  @Test
  void a_fence_without_effect_is_replaced_or_reported() {
    var earlier = EtcdFence.of(etcd, CLUSTER, SHADOW, 1);
    earlier.raise(BEFORE_3_6);
    etcd.refuses = false;

    fence.restore(BEFORE_3_6);
    assertThat(etcd.refuses).isTrue();
    assertThat(etcd.active).contains(alarm(NOSPACE, earlier.id()));

    etcd.refuses = false;
    etcd.obeys = false;
    assertThatThrownBy(() -> fence.restore(BEFORE_3_6)).hasMessageContaining("still accepts");
  }
}
