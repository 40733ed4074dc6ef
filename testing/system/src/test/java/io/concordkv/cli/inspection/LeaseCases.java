package io.concordkv.cli.inspection;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.v1.LeaseDescription;
import io.concordkv.proto.v1.ListLeasesRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

/// `ListLeases`.
interface LeaseCases extends InspectedCluster {
  @Test
  default void each_member_lists_leases_in_pages_with_their_times_and_locks() {
    assertThat(concord("keyspace", "create", "leased").exit()).isZero();
    try (var client = clientAt(0, "leased")) {
      for (long id : List.of(-5L, 10L, 255L)) {
        client.lease().grant(3600, id);
      }
      for (var key : List.of("a", "b", "jobs/ff", "jobs/fff")) {
        client.kv().put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).setLease(255).build());
      }
    }
    for (int member = 0; member < 3; member++) {
      try (var client = clientAt(member, "leased")) {
        var request = ListLeasesRequest.newBuilder().setLimit(2).setKeyLimit(1);
        var first = client.inspection().listLeases(request.build());
        assertThat(first.getTotal()).isEqualTo(3);
        assertThat(first.getLeasesList()).map(LeaseDescription::getId).containsExactly(-5L, 10L);
        var rest = client.inspection().listLeases(request.setFromId(first.getNextId()).build());
        assertThat(rest.getNextId()).isZero();
        var lease = rest.getLeases(0);
        assertThat(lease.getGrantedSeconds()).isEqualTo(3600);
        assertThat(lease.getRemainingSeconds()).isBetween(3000L, 3700L);
        assertThat(lease.getKeyCount()).isEqualTo(4);
        assertThat(lease.getKeysList()).containsExactly(copyFromUtf8("a"));
        assertThat(lease.getLockKeysList()).containsExactly(copyFromUtf8("jobs/ff"));
        var locks = ListLeasesRequest.newBuilder().setOnlyLocks(true).build();
        assertThat(client.inspection().listLeases(locks).getLeasesList())
            .map(LeaseDescription::getId)
            .containsExactly(255L);
      }
    }
  }
}
