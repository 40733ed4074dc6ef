package io.concordkv.cli.envfile;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/// The variables of `config.env`. Those of servers are also flags of `concord cluster`: the flag of
/// `SERVER_NODE_COUNT` is `--node-count`.
public enum LocalSetting {
  SERVER_CLIENT_PORT_BASE("client port of the first node; each further node has the next port"),
  SERVER_PEER_PORT_BASE("the same for the ports between nodes (default: 1000 above the client's)"),
  SERVER_NODE_COUNT("number of nodes, 1 to 9 (3)"),
  SERVER_DATACENTERS("3: three sites with slow links; 2: two sites and a witness, five nodes (1)"),
  SERVER_STANDBY("true: a primary and a standby cluster, each with 1 to 4 nodes (1)"),
  SERVER_ROUND_TRIP("milliseconds of a round trip between these sites (80)"),
  SERVER_HOST("name or address of this machine at which the nodes listen (127.0.0.1)"),
  SERVER_MAX_WAL_ENTRIES(
      "maximum log entries before a node flushes its state and may truncate its log"),
  SERVER_SNAPSHOT_INTERVAL("log entries, not time: the --snapshot-count of each node"),
  SERVER_DATA_BASE_PATH("directory for the data and logs of all nodes (.cluster)"),
  SERVER_WAL_SUBDIR("subdirectory of it for the write-ahead logs (default: wal of each node)"),
  SERVER_RAFT_STATE_FILE("no effect: a node stores its term and vote in wal/"),
  SERVER_SNAPSHOT_FILE("no effect: a node stores its state in state/"),
  CLIENT_SERVERS("client addresses for the command line, separated by commas"),
  CLIENT_HISTORY_DIR("directory of the history of concord shell"),
  CLIENT_HISTORY_FILE("file name of this history");

  private static final String SERVER = "SERVER_";

  private final String meaning;

  LocalSetting(String meaning) {
    this.meaning = meaning;
  }

  public String meaning() {
    return meaning;
  }

  public boolean isServer() {
    return name().startsWith(SERVER);
  }

  /// Returns the name of the flag, without dashes.
  public String flag() {
    return name().substring(SERVER.length()).toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static Optional<LocalSetting> of(String name) {
    return Arrays.stream(values()).filter(setting -> setting.name().equals(name)).findFirst();
  }

  /// Finds a variable of a server by its flag.
  static Optional<LocalSetting> ofFlag(String flag) {
    return Arrays.stream(values())
        .filter(LocalSetting::isServer)
        .filter(setting -> setting.flag().equals(flag))
        .findFirst();
  }
}
