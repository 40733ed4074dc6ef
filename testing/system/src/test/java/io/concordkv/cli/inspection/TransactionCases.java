package io.concordkv.cli.inspection;

import static io.concordkv.cli.cluster.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.LockRequest;
import org.junit.jupiter.api.Test;

/// `ListOpenTransactions`.
interface TransactionCases extends InspectedCluster {
  @Test
  default void each_member_lists_the_locks_of_all_leaders_with_short_keys() {
    assertThat(concord("keyspace", "create", "locked", "--transactions").exit()).isZero();
    for (int member = 0; member < 3; member++) {
      var key = ByteString.copyFromUtf8(member + "k".repeat(1000));
      var range = KeyRange.newBuilder().setKeyspace("locked").setKey(key);
      // A shared lock, so that a repetition does not wait for an earlier one.
      var lock = LockRequest.newBuilder().addRanges(range).build();
      try (var asked = clientAt(member, "default")) {
        var _ =
            until(
                () -> {
                  var rank = asked.internal().store().lock(lock).getRank();
                  var listed = asked.inspection().transactions();
                  asked.internal().store().release(rank);
                  return listed;
                },
                listed ->
                    listed.getTransactionsList().stream()
                        .anyMatch(open ->
                            open.getKeyspace().equals("locked")
                                && open.getKeysList().contains(key.substring(0, 256))));
      }
    }
  }
}
