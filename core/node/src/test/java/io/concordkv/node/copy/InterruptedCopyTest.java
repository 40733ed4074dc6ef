package io.concordkv.node.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.JournalSource.BasePart;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Calls of backups and restores that meet a shortage, damage or another job.
@Tag("heavy")
final class InterruptedCopyTest {
  private static final LsmOptions UNCACHED =
      LsmOptions.of(Map.of("memtable-bytes", "4KiB", "block-cache-bytes", "0"));

  private final TestNodes nodes =
      TestNodes.found(
          3,
          NodeConfig.builder()
              .lsm(UNCACHED)
              .background(
                  BackgroundLimits.builder()
                      .snapshotChunkBytes(1024)
                      .scrubBytesPerSecond(0)
                      .build())
              .build(),
          256 << 20);
  private final TestNodes.One member = nodes.leader();
  private final MemoryBudget memory = member.env().memory();
  private final ClusterSource source =
      new ClusterSource(member.node().journals(), "reader", Duration.ofHours(1));

  /// Returns a list that gets the result, or the code of the error.
  private <T> List<Object> start(Consumer<Completion<T>> call) {
    var ends = new ArrayList<Object>();
    call.accept(Completion.of(ends::add, error -> ends.add(error.code())));
    return ends;
  }

  private Object await(List<Object> ends) {
    nodes.until("the call ends", () -> !ends.isEmpty());
    return ends.getFirst();
  }

  private Object read(Bytes cursor) {
    return await(this.<BasePart>start(reply -> source.base(Node.GROUP, cursor, reply)));
  }

  /// Returns the cursor of the second piece.
  private Bytes beginBase() {
    for (int i = 0; i < 200; i++) {
      nodes.put(member, "key-" + i);
    }
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(await(this.<Boolean>start(reply -> source.retain(ShardPositions.NONE, reply))))
        .isEqualTo(true);
    return ((BasePart) read(Bytes.EMPTY)).cursor();
  }

  @Test
  void a_base_outlasts_a_shortage_of_memory_and_still_expires() {
    var cursor = beginBase();
    var second = read(cursor);
    long reservedBytes = 0;
    for (long bytes = 1 << 30; bytes > 0; bytes /= 2) {
      reservedBytes += memory.tryReserve(MemoryUse.ANSWERS, bytes) ? bytes : 0;
    }

    var again = this.<BasePart>start(reply -> source.base(Node.GROUP, cursor, reply));
    nodes.simulation.runFor(Duration.ofMillis(200));
    assertThat(again).isEmpty();

    memory.release(MemoryUse.ANSWERS, reservedBytes);
    assertThat(await(again)).isInstanceOf(BasePart.class).isEqualTo(second);
    nodes.simulation.runFor(Duration.ofSeconds(70));
    assertThat(read(cursor)).isEqualTo(ErrorCode.TIMEOUT);
  }

  @Test
  void a_base_that_meets_damage_fails_and_the_damage_is_reported() {
    var cursor = beginBase();
    var reports = new ArrayList<String>();
    member.node().observeDamage(reports::add);
    long freeBytes = memory.freeBytes(MemoryUse.ANSWERS);
    var disk = nodes.simulation.disk(nodes.name(member));
    disk.paths().stream()
        .filter(path -> path.endsWith(".sst"))
        .forEach(path -> disk.corrupt(path, 20, 0x55));

    assertThat(read(cursor)).isEqualTo(ErrorCode.CORRUPT);

    assertThat(reports).isNotEmpty();
    assertThat(memory.freeBytes(MemoryUse.ANSWERS)).isEqualTo(freeBytes);
  }

  private ClusterDestination open(String id) {
    var plan = new RestoreDestination.Plan(id, RestoreDestination.Scope.EMPTY_CLUSTER, false, 0);
    var destination = new ClusterDestination(member.env(), member.node().journals(), plan);
    assertThat(await(start(destination::open))).isEqualTo(ShardPositions.NONE);
    return destination;
  }

  @Test
  void a_cancelled_promotion_does_not_take_the_state_of_the_next_restore_for_its_success() {
    var copies = member.node().journals().context().copies();
    var first = open("first");
    var promotion = this.<Boolean>start(reply -> first.promote(List.of(), reply));
    var _ = start(first::cancel);
    nodes.until("it is cancelled", () -> !copies.destination().isRestoring());
    assertThat(copies.destination().failure()).isNotEmpty();

    var _ = open("second");

    assertThat(await(promotion)).isEqualTo(ErrorCode.COPY_OUTDATED);
    assertThat(copies.destination().isRestoring()).isTrue();
  }
}
