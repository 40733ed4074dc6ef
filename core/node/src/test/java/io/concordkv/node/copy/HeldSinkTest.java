package io.concordkv.node.copy;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.protocol.ClusterFeature;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A cluster that holds its upgrade from format 5, or is still new, as the target of a restore or
/// as a standby.
final class HeldSinkTest {
  @Test
  void data_that_the_previous_release_cannot_read_is_refused() {
    var rules = new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false);
    var nodes = TestNodes.of(1, NodeConfig.builder().members(rules).build());
    var context = nodes.startUpgraded("n0").node().journals().context();
    nodes.settle();

    adopt(context, ClusterFeature.EARLY_BUMPS);
    assertThatThrownBy(() -> adopt(context, ClusterFeature.HISTORIES))
        .hasMessageContaining("concord upgrade finalize");
  }

  @Test
  void a_new_cluster_asks_for_a_retry_until_it_has_stored_its_level() {
    var nodes = TestNodes.of(3, NodeConfig.builder().build());
    var context = nodes.start("n0").node().journals().context();

    assertThatThrownBy(() -> adopt(context, ClusterFeature.NEWEST))
        .hasMessageContaining("the cluster is new")
        .extracting(error -> ((ConcordException) error).code().kind())
        .isEqualTo(ErrorCode.Kind.UNAVAILABLE);
  }

  private static void adopt(CopyContext context, ClusterFeature needed) {
    var catalog = new ClusterCatalog(1, 1, needed.level(), List.of(), SourceIdentity.UNKNOWN);
    new CopiedKeyspaces(context).adopt(new ShardMapDraft(context.map()), catalog, List.of());
  }
}
