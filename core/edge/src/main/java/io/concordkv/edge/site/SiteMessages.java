package io.concordkv.edge.site;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.control.DatacenterSurvey;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.ListDatacentersResponse;
import java.util.List;

/// Converts datacenters and the policies of keyspaces between messages and records.
public final class SiteMessages {
  private static final int MAX_NAMES = 64;

  private SiteMessages() {}

  /// Whether `settings` change the policy. Fails with a [ConcordException] for too many names.
  public static boolean hasPolicy(KeyspaceSettings settings) {
    if (Math.max(settings.getDatacenters().getNamesCount(), settings.getLeaderIn().getNamesCount())
        > MAX_NAMES) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          ErrorCode.BAD_SETTING.message()
              + ": a keyspace names at most "
              + MAX_NAMES
              + " datacenters");
    }
    return settings.hasDatacenters() || settings.hasLeaderIn();
  }

  /// Replaces the lists that `wanted` has.
  public static SitePolicy changed(SitePolicy policy, KeyspaceSettings wanted) {
    return new SitePolicy(
        wanted.hasDatacenters() ? wanted.getDatacenters().getNamesList() : policy.datacenters(),
        wanted.hasLeaderIn() ? wanted.getLeaderIn().getNamesList() : policy.leaderIn());
  }

  public static void add(SitePolicy policy, KeyspaceSettings.Builder settings) {
    policy.datacenters().forEach(name -> settings.getDatacentersBuilder().addNames(name));
    policy.leaderIn().forEach(name -> settings.getLeaderInBuilder().addNames(name));
  }

  public static ListDatacentersResponse list(List<DatacenterSurvey.Site> sites) {
    var response = ListDatacentersResponse.newBuilder();
    for (var site : sites) {
      var message =
          response
              .addDatacentersBuilder()
              .setName(site.name())
              .setLeaders(site.leaders())
              .addAllDependentKeyspaces(site.dependents());
      for (var peer : site.members()) {
        var member =
            message
                .addMembersBuilder()
                .setId(peer.member().id())
                .setName(peer.member().name())
                .setWitness(peer.member().witness());
        if (peer.roundTripNanos() >= 0) {
          member.setRoundTripMicros(peer.roundTripNanos() / 1000);
        }
      }
    }
    return response.build();
  }
}
