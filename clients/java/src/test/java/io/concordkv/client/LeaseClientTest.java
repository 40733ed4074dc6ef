package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.failing;
import static io.concordkv.client.ScriptedMember.inBackground;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.entry;

import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The grants, revocations and bulk renewals of leases after failures.
final class LeaseClientTest extends ScriptedClient {
  private static LeaseGrantResponse granted(long id) {
    return LeaseGrantResponse.newBuilder().setID(id).setTTL(3600).build();
  }

  @Test
  void the_lease_of_a_put_is_revoked_only_if_the_put_was_not_executed() throws Exception {
    member.on(LeaseGrpc.getLeaseGrantMethod(), responding(granted(1)), responding(granted(2)));
    member.on(
        KVGrpc.getPutMethod(),
        failing(Status.UNKNOWN, "OUTCOME_FORGOTTEN"),
        failing(Status.PERMISSION_DENIED, "PERMISSION_DENIED"));
    assertThatThrownBy(() -> client.kv().put("k", "v", ScriptedMember.LONG))
        .isInstanceOf(ClientException.OutcomeUnknown.class);
    assertThatThrownBy(() -> client.kv().put("k", "v", ScriptedMember.LONG))
        .isInstanceOf(ClientException.Rejected.class);
    assertThat(member.received(KVGrpc.getPutMethod()))
        .map(PutRequest::getLease)
        .containsExactly(1L, 2L);
    assertThat(member.next(LeaseGrpc.getLeaseRevokeMethod()).message().getID()).isEqualTo(2);
  }

  @Test
  void a_rejected_grant_opens_no_lease() {
    member.on(LeaseGrpc.getLeaseGrantMethod(), failing(Status.RESOURCE_EXHAUSTED, "NO_SPACE"));
    member.on(
        LeaseGrpc.getLeaseKeepAliveMethod(),
        responding(LeaseKeepAliveResponse.newBuilder().setTTL(3600).build()));
    assertThatThrownBy(() -> client.lease().open(ScriptedMember.LONG)).hasMessage("NO_SPACE");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TOO_MANY_REQUESTS", "MEMORY_LIMIT"})
  void a_revocation_continues_in_the_background_after_an_overload(String name) throws Exception {
    member.on(LeaseGrpc.getLeaseGrantMethod(), responding(granted(7)));
    var lease = client.lease().open(ScriptedMember.LONG);
    var closing = inBackground(() -> catchThrowable(lease::close));
    member.next(LeaseGrpc.getLeaseRevokeMethod()).call().fail(Status.RESOURCE_EXHAUSTED, name);
    assertThat(closing.get()).hasMessage(name);
    assertThat(lease.alive()).isFalse();
    assertThat(member.next(LeaseGrpc.getLeaseRevokeMethod()).message().getID()).isEqualTo(7);
  }

  @Test
  void a_bulk_renewal_tells_an_expired_lease_from_one_without_a_response() {
    var response = LeaseKeepAliveResponse.newBuilder();
    member.on(
        LeaseGrpc.getLeaseKeepAliveMethod(),
        first -> first.call().send(response.setID(first.message().getID()).setTTL(60).build()),
        second -> second.call().send(response.setID(second.message().getID()).setTTL(0).build()),
        failing(Status.UNAVAILABLE, "STOPPED"));
    assertThat(client.lease().tryKeepAlive(List.of(1L, 2L, 3L), null, ScriptedMember.LONG))
        .containsOnly(entry(1L, 60L), entry(2L, 0L));
  }
}
