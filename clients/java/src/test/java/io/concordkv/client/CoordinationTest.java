package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.bytes;
import static io.concordkv.client.ScriptedMember.deleteEvent;
import static io.concordkv.client.ScriptedMember.failing;
import static io.concordkv.client.ScriptedMember.header;
import static io.concordkv.client.ScriptedMember.inBackground;
import static io.concordkv.client.ScriptedMember.page;
import static io.concordkv.client.ScriptedMember.pair;
import static io.concordkv.client.ScriptedMember.putEvent;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.HeldLock;
import io.concordkv.client.coordination.Locks;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.LeaseRevokeResponse;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Locks and elections after lost responses, deletions and compactions. The lease has the ID 7.
final class CoordinationTest extends ScriptedClient {
  private static final MethodDescriptor<RangeRequest, RangeResponse> RANGE =
      KVGrpc.getRangeMethod();
  private static final MethodDescriptor<TxnRequest, TxnResponse> TXN = KVGrpc.getTxnMethod();
  private static final MethodDescriptor<LeaseRevokeRequest, LeaseRevokeResponse> REVOKE =
      LeaseGrpc.getLeaseRevokeMethod();
  private static final Duration LONG = ScriptedMember.LONG;
  private static final KeyValue OWN = pair("job/7", "", 5);
  private static final KeyValue OTHER = pair("job/3", "other", 4);

  @BeforeEach
  void serveLeases() {
    grant(3600);
    member.on(REVOKE, responding(LeaseRevokeResponse.getDefaultInstance()));
  }

  private void grant(long ttlSeconds) {
    member.on(
        LeaseGrpc.getLeaseGrantMethod(),
        responding(LeaseGrantResponse.newBuilder().setID(7).setTTL(ttlSeconds).build()));
  }

  /// Returns the response to the transaction that creates [#OWN], with the oldest candidate.
  private static TxnResponse entered(KeyValue oldest) {
    return TxnResponse.newBuilder()
        .setSucceeded(true)
        .setHeader(header(5))
        .addResponses(ResponseOp.newBuilder().setResponsePut(PutResponse.getDefaultInstance()))
        .addResponses(ResponseOp.newBuilder().setResponseRange(page(5, oldest)))
        .build();
  }

  private static TxnResponse notEntered(RangeResponse... reads) {
    var response = TxnResponse.newBuilder().setHeader(header(9));
    Stream.of(reads).forEach(read -> response.addResponsesBuilder().setResponseRange(read));
    return response.build();
  }

  private HeldLock acquire() throws InterruptedException {
    return new Locks(client).acquire("job", LONG);
  }

  private void assertRevoked() {
    assertThat(member.received(REVOKE)).map(LeaseRevokeRequest::getID).containsExactly(7L);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 3600})
  void a_candidate_finds_its_own_key_after_a_lost_response(long patienceSeconds) throws Exception {
    var found = notEntered(page(9, OWN), page(9, OWN));
    // A candidate without patience sends only one transaction.
    if (patienceSeconds == 0) {
      member.on(TXN, responding(found));
    } else {
      member.on(TXN, failing(Status.UNKNOWN, "OUTCOME_FORGOTTEN"), responding(found));
    }
    var lock =
        new Locks(client)
            .tryAcquire("job", LONG, Duration.ofSeconds(patienceSeconds))
            .orElseThrow();
    assertThat(lock.fencingToken()).isEqualTo(5);
    assertThat(lock.revision()).isEqualTo(9);
    assertThat(lock.guard().getCreateRevision()).isEqualTo(5);
  }

  @Test
  void a_candidate_without_patience_revokes_its_lease_after_a_lost_response() throws Exception {
    member.on(TXN, failing(Status.UNKNOWN, "OUTCOME_FORGOTTEN"), responding(entered(OWN)));
    assertThat(new Locks(client).tryAcquire("job", LONG, Duration.ZERO)).isEmpty();
    assertRevoked();
  }

  @Test
  void a_rejected_candidate_revokes_its_lease() {
    member.on(
        TXN, failing(Status.PERMISSION_DENIED, "PERMISSION_DENIED"), responding(entered(OWN)));
    assertThatThrownBy(this::acquire).hasMessage("PERMISSION_DENIED");
    assertRevoked();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_waiter_whose_key_was_deleted_or_replaced_does_not_get_the_lock(boolean replaced) {
    member.on(TXN, responding(entered(OTHER)));
    member.on(
        RANGE, responding(page(9)), responding(replaced ? page(9, pair("job/7", "", 8)) : page(9)));
    assertThatIllegalStateException().isThrownBy(this::acquire).withMessageContaining("deleted");
    assertRevoked();
  }

  @Test
  void a_waiter_reads_the_queue_again_after_a_compaction() throws Exception {
    member.on(TXN, responding(entered(OTHER)));
    member.on(
        RANGE,
        responding(page(5, OTHER)),
        responding(page(8, OTHER)),
        responding(page(10)),
        responding(page(10, OWN)));
    var lock = inBackground(this::acquire);
    member.registerWatch(6, 8).send(ScriptedMember.compacted(8));
    var stream = member.registerWatch(9, 8);
    stream.send(putEvent("job/3", "changed", 9));
    stream.send(deleteEvent("job/3", 10));
    assertThat(lock.get().fencingToken()).isEqualTo(5);
    assertThat(lock.get().revision()).isEqualTo(10);
  }

  @Test
  void a_waiter_ends_with_the_reason_for_the_loss_of_its_lease() {
    grant(1);
    member.on(TXN, responding(entered(OTHER)));
    member.on(RANGE, responding(page(5, OTHER)));
    member.on(
        LeaseGrpc.getLeaseKeepAliveMethod(),
        renewal -> {
          long ttlSeconds = member.received(RANGE).isEmpty() ? 1 : 0;
          renewal
              .call()
              .respond(LeaseKeepAliveResponse.newBuilder().setID(7).setTTL(ttlSeconds).build());
        });
    // On a slow machine, the lease expires before its next renewal.
    assertThatThrownBy(this::acquire)
        .isInstanceOf(ClientException.class)
        .hasMessageMatching(".*(lease not found|the time to live of the lease is over)");
  }

  @Test
  void a_holder_keeps_its_lock_after_a_temporary_failure_and_still_notices_a_deletion()
      throws Exception {
    member.on(TXN, responding(entered(OWN)));
    member.on(
        RANGE, failing(Status.RESOURCE_EXHAUSTED, "TOO_MANY_REQUESTS"), responding(page(5, OWN)));
    var lock = acquire();
    member.registerWatch(0, 5);
    var stream = member.registerWatch(0, 5);
    assertThat(lock.held()).isTrue();
    stream.send(deleteEvent("job/7", 6));
    assertThat(lock.lost().get()).hasMessage("the key job/7 was deleted");
    assertThat(lock.held()).isFalse();
  }

  @Test
  void a_holder_whose_watch_is_rejected_notices_a_replaced_key_by_reading() throws Exception {
    member.on(TXN, responding(entered(OWN)));
    member.on(WatchGrpc.getWatchMethod(), failing(Status.PERMISSION_DENIED, "PERMISSION_DENIED"));
    member.on(RANGE, responding(page(5, OWN)), responding(page(8, pair("job/7", "", 8))));
    var lock = acquire();
    assertThat(lock.lost().get()).hasMessage("the key job/7 was deleted");
    assertThat(member.received(RANGE)).hasSize(2);
  }

  @Test
  void a_holder_that_may_not_read_its_key_gives_up_the_lock() throws Exception {
    member.on(TXN, responding(entered(OWN)));
    member.on(RANGE, failing(Status.PERMISSION_DENIED, "PERMISSION_DENIED"));
    member.on(REVOKE);
    var lock = acquire();
    member.registerWatch(0, 5);
    assertThat(member.next(REVOKE).message().getID()).isEqualTo(7);
    assertThat(lock.held()).isFalse();
    assertThat(lock.lost().get()).hasMessage("PERMISSION_DENIED");
  }

  @Test
  void a_deposed_leader_cannot_proclaim() throws Exception {
    member.on(TXN, responding(entered(OWN)), responding(notEntered()));
    var leadership = new Elections(client).campaign("job", bytes("first"), LONG);
    assertThatIllegalStateException().isThrownBy(() -> leadership.proclaim(bytes("second")));
    assertThat(member.received(TXN).get(1).getCompareList()).containsExactly(leadership.guard());
  }

  @Test
  void an_observer_reads_the_leader_after_a_vacancy_and_after_a_compaction() throws Exception {
    member.on(RANGE, responding(page(2)), responding(page(4, OTHER)), responding(page(9, OWN)));
    try (var observer = new Elections(client).observe("job")) {
      assertThat(observer.poll(Duration.ZERO)).isNull();
      member.registerWatch(3, 2).send(putEvent("job/1", "already gone", 3));
      assertThat(observer.next().getKv()).isEqualTo(OTHER);
      member.registerWatch(5, 9).send(ScriptedMember.compacted(9));
      assertThat(observer.next().getKv()).isEqualTo(OWN);
    }
  }
}
