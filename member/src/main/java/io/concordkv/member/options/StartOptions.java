package io.concordkv.member.options;

import io.concordkv.client.ClientOptions;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import java.time.Duration;
import java.util.SortedMap;

/// Options that matter only while a member starts.
///
/// @param walDir the directory of the log, or empty for `wal` in the data directory
/// @param forceNewCluster whether the member becomes the only one of its cluster
/// @param lenient whether the data directory decides over the settings, as in etcd
/// @param encrypted whether the settings name keys for the data directory
/// @param backups the targets that the start connects to the node
/// @param peerClusters the clusters that may be the primary or the standby of this one, by name
/// @param standbyOf the cluster that a new one follows by itself, or empty if there is none
public record StartOptions(
    String walDir,
    boolean forceNewCluster,
    DiscoveryOptions discovery,
    boolean lenient,
    boolean encrypted,
    TargetOptions backups,
    SortedMap<String, ClientOptions> peerClusters,
    String standbyOf) {
  /// The setting `rejoin-after`.
  public Duration rejoinAfter() {
    return discovery instanceof JoinOptions join ? join.rejoinAfter() : Duration.ZERO;
  }

  public boolean rejoins() {
    return !rejoinAfter().isZero();
  }

  static StartOptions of(ServerSettings settings) {
    return new StartOptions(
        settings.text(ServerSetting.WAL_DIR),
        settings.flag(ServerSetting.FORCE_NEW_CLUSTER),
        DiscoveryOptions.of(settings),
        settings.likeEtcd(),
        settings.given(ServerSetting.ENCRYPTION_KEY_FILE)
            || settings.given(ServerSetting.ENCRYPTION_KEY_COMMAND),
        TargetOptions.of(settings),
        PeerClusterSettings.of(settings),
        PeerClusterSettings.standbyOf(settings));
  }
}
