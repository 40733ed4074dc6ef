package io.concordkv.node.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.table.MembershipReset;
import io.concordkv.node.table.ShardTables;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.testkit.Simulation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ShadowSnapshotTest {
  @ParameterizedTest
  @EnumSource(names = {"OPEN", "FOLLOWING", "CLOSED"})
  void a_restored_snapshot_is_closed_if_the_clients_used_etcd(ShadowMode mode) {
    var env = new Simulation(1).withoutFaultSites().env("restored");
    var shadow = ShardTables.offline(env.clock(), _ -> true).shadow();
    try (var engine = LsmEngine.openDeterministic(env, "state", NodeConfig.DEFAULT.lsm())) {
      var rows = MembershipReset.begin(new WriteBatch(), false);
      var update = new ShadowCommand.Update(7, 0, 0, mode, false, 0, Bytes.of("report"));
      var _ = shadow.apply(update, Principal.CLUSTER, 1, rows);
      engine.write(rows);

      var _ = MembershipReset.refound(env.clock(), engine, List.of(), Map.of());

      shadow.load(engine);
      assertThat(shadow.refusal())
          .isEqualTo(mode == ShadowMode.OPEN ? null : ErrorCode.COPY_OF_SHADOW);
    }
  }
}
