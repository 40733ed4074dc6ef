package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.Standby.Consent;
import io.concordkv.testkit.SimEncryption;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StandbyProtectionTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  @Test
  void a_plain_cluster_follows_an_encrypted_one_only_with_consent() {
    sites.simulation.encrypted(SimEncryption.key("east"));
    east.wipe();
    sites.pass(3);
    assertThatThrownBy(() -> sites.follow(west, 0)).hasMessageContaining("--plain");
    assertThat(east.is(PairState.NONE::equals)).isTrue();
    sites.follow(west, 0, Consent.PLAIN);
  }

  @Test
  void follow_ends_authentication_only_with_consent() {
    sites.enableUsers(west);
    assertThatThrownBy(() -> sites.follow(west, 0, Consent.DISCARD))
        .hasMessageContaining("--allow-open");
    sites.follow(west, 0, Consent.OPEN);
    assertThat(node(west).defaultShard().stateMachine().auth().enabled()).isFalse();
  }

  @Test
  void a_keyspace_appears_only_after_the_users_of_the_cluster() {
    sites.<ShardMap>ask(reply ->
        node(east).keyspaces().create("closed", KeyspaceSettings.DEFAULT.withClosed(true), reply));
    sites.enableUsers(east);
    west.tamper =
        link ->
            (call, request, reply) -> {
              boolean users =
                  call == ClusterCall.BASE
                      && new ByteReader(request.slice(Long.BYTES)).varint()
                          == ShardMap.DEFAULT_SHARD;
              link.send(call, users ? Bytes.EMPTY : request, reply);
            };
    sites.run(west, (standby, reply) -> standby.follow("east", Duration.ZERO, Set.of(), reply));
    sites.pass(5);
    assertThat(TwoSites.names(west)).doesNotContain("closed");
    assertThatThrownBy(() -> sites.detach(west, Standby.Consent.BOTH_WRITABLE))
        .hasMessageContaining("--allow-open");
    sites.detach(west, Standby.Consent.BOTH_WRITABLE, Standby.Consent.OPEN);
    assertThat(TwoSites.names(west)).contains("closed");
  }
}
