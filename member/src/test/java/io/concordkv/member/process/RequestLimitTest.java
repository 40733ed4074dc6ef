package io.concordkv.member.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import io.concordkv.transport.peer.PeerConfig;
import org.junit.jupiter.api.Test;

final class RequestLimitTest {
  private static final int USUAL = 1_572_864;
  private static final int MIB = 1 << 20;

  private static RequestLimit of(int flag, long heapBytes) {
    return RequestLimit.of(flag, USUAL, heapBytes);
  }

  @Test
  void the_flag_is_the_limit_if_members_and_heap_permit_it() {
    assertThat(of(1024, 4L << 30)).isEqualTo(new RequestLimit(1024, ""));
    assertThat(of(64 * MIB, 4L << 30)).isEqualTo(new RequestLimit(64 * MIB, ""));
    assertThat(of(10 * MIB, 128 * MIB)).isEqualTo(new RequestLimit(10 * MIB, ""));
    assertThat(of(USUAL, 8 * MIB)).isEqualTo(new RequestLimit(USUAL, ""));
  }

  @Test
  void a_limit_that_is_lower_than_the_flag_is_explained() {
    assertThat(of(1 << 30, 64L << 30))
        .isEqualTo(
            new RequestLimit(
                64 * MIB,
                "--max-request-bytes is 1073741824, but requests above 67108864 bytes are rejected:"
                    + " this is the maximum for any member"));
    assertThat(of(64 * MIB, 256 * MIB).bytes()).isEqualTo(32 * MIB);
    assertThat(of(64 * MIB, 256 * MIB).problem()).contains("the heap of 268435456 bytes");
  }

  @Test
  void the_limit_of_operations_is_bounded() {
    assertThat(RequestLimit.operationsProblem(100_000)).isEmpty();
    assertThat(RequestLimit.operationsProblem(1 << 20))
        .startsWith("--max-txn-ops is 1048576, but transactions with more than 100000 operations");
  }

  @Test
  void logs_and_frames_accept_the_largest_command() {
    assertThat(NodeConfig.DEFAULT.wal().maxRecordBytes() - NodeConfig.MAX_ENTRY_BYTES)
        .isGreaterThan(MIB);
    assertThat(PeerConfig.MAX_FRAME_BYTES - NodeConfig.MAX_ENTRY_BYTES).isGreaterThan(MIB);
  }
}
