package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.repository.RestorePoint;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A copy that continues on a source whose disks were set back to an earlier state.
final class RolledBackSourceTest {
  private static final int COPIED = 10;

  private final ScheduledCluster world = new ScheduledCluster(1, null);

  /// The source has fewer, as many, or more records than the copy, and all of them are others.
  @ParameterizedTest
  @ValueSource(ints = {COPIED - 1, COPIED, COPIED + 1})
  void a_backup_does_not_continue_with_the_records_of_another_past(int records) {
    world.run(400, () -> {});
    IntStream.range(0, COPIED).forEach(_ -> world.cluster.put(1));
    world.run(700, () -> {});
    var old = world.state.current();

    world.cluster.forgetAll(1);
    IntStream.range(0, records).forEach(_ -> world.cluster.put(1));
    world.changeLeader(0);
    world.run(1200, () -> {});

    assertThat(world.repository.summary(old).last().cut().of(1)).isEqualTo(COPIED);
    assertThat(world.state.current()).isNotEqualTo(old);
    assertThat(world.at(RestorePoint.LATEST).cut().of(1)).isEqualTo(records);
  }
}
