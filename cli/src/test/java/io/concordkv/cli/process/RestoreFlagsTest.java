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
  void only_a_sole_founder_raises_the_revision_by_its_clock() {
    assertThat(of(Map.of()).revision(3)).isEqualTo(new RestoredRevision(1_000_000_000, 0));
    assertThat(of(Map.of()).revision(1).floor()).isGreaterThan(1_000_000_000_000_000L);
  }

  @Test
  void the_flags_of_etcd_choose_the_bump() {
    assertThat(of(Map.of("bump-revision", "5", "mark-compacted", "true")).revision(1))
        .isEqualTo(new RestoredRevision(5, 0));
    assertThatThrownBy(() -> of(Map.of("bump-revision", "0")))
        .hasMessageContaining("--keep-revision");
    assertThatThrownBy(() -> of(Map.of("mark-compacted", "false")))
        .hasMessageContaining("--keep-revision");
  }

  @Test
  void intents_are_discarded_only_on_request() {
    var omitted = new OmittedData(List.of("team-a"), List.of("2.1.1 (keys k)"));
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
