package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.node.RestoredRevision;
import io.concordkv.node.shard.OmittedData;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The choices of `concord snapshot restore`.
final class RestoreFlagsTest {
  private static RestoreFlags of(Map<String, String> flags) {
    return RestoreFlags.take(new TreeMap<>(flags), true);
  }

  @Test
  void the_first_leader_raises_the_revision_by_default() {
    assertThat(of(Map.of()).revision()).isEqualTo(RestoredRevision.RAISED);
  }

  @Test
  void the_flags_of_etcd_choose_the_bump() {
    assertThat(of(Map.of("bump-revision", "5", "mark-compacted", "true")).revision())
        .isEqualTo(RestoredRevision.bumpedBy(5));
    assertThatThrownBy(() -> of(Map.of("bump-revision", "0")))
        .hasMessageContaining("--keep-revision");
    assertThatThrownBy(() -> of(Map.of("mark-compacted", "false")))
        .hasMessageContaining("--keep-revision");
  }

  @Test
  void intents_are_discarded_only_on_request() {
    var omitted = new OmittedData(List.of("team-a"), List.of("2.1.1 (keys k)"), List.of());
    assertThatThrownBy(() -> of(Map.of()).confirmIntents(omitted))
        .hasMessageContainingAll("keys k", "--allow-missing-writes");
    assertThatCode(
            () -> {
              of(Map.of("allow-missing-writes", "true")).confirmIntents(omitted);
              of(Map.of()).confirmIntents(omitted.withoutTransactions());
            })
        .doesNotThrowAnyException();
  }
}
