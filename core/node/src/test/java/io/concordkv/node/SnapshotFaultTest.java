package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.testkit.SimDisk;
import java.util.ArrayList;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// File errors while a snapshot is saved. The operator gets the error, and the node continues.
final class SnapshotFaultTest {
  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);
  private final TestNodes.One one = nodes.leader();
  private final SimDisk disk = nodes.simulation.disk("n0");

  /// Saves a snapshot and returns its error; null if it is complete.
  private @Nullable ConcordException save(String name, String base) {
    var ends = new ArrayList<@Nullable ConcordException>();
    one.node()
        .defaultShard()
        .snapshots()
        .save(name, base, true, Reply.from(_ -> ends.add(null), ends::add));
    nodes.until("the snapshot ends", () -> !ends.isEmpty());
    return ends.getFirst();
  }

  private static void isTold(@Nullable ConcordException failure, String cause) {
    assertThat(Objects.requireNonNull(failure).code()).isEqualTo(ErrorCode.SNAPSHOT_FAILED);
    assertThat(failure)
        .hasMessageStartingWith(ErrorCode.SNAPSHOT_FAILED.message() + ": ")
        .hasMessageContaining(cause);
  }

  @Test
  void a_failed_write_or_sync_of_the_copy_is_reported() {
    nodes.put(one, "a");
    disk.failWrites("snapshots/", 1);
    isTold(save("one", ""), "Input/output error");
    disk.failSyncs("snapshots/", 1);
    isTold(save("one", ""), "Input/output error");
    assertThat(save("one", "")).isNull();
    nodes.put(one, "b");
  }

  @Test
  void a_file_in_place_of_a_directory_is_reported() {
    nodes.put(one, "a");
    one.env.files().open("snapshots", FileSystem.Mode.CREATE).close();
    isTold(save("one", ""), "snapshots/one");
    one.env.files().delete("snapshots");
    assertThat(save("one", "")).isNull();
    nodes.put(one, "b");
  }
}
