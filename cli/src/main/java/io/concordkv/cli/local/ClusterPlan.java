package io.concordkv.cli.local;

import io.concordkv.cli.envfile.LocalSetting;
import io.concordkv.cli.envfile.LocalSettings;
import io.concordkv.cli.text.ShellWord;
import io.concordkv.member.config.DefaultHost;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;

/// The nodes of a local cluster and their options, as the settings say.
final class ClusterPlan {
  /// Client ports without settings, as in the examples of etcd. The next port is the peer port.
  private static final List<Integer> PORTS =
      List.of(2379, 22379, 32379, 42379, 52379, 62379, 2381, 2383, 2385);

  private static final int MAX_PORT = 65_535;

  /// Default of `--snapshot-count`.
  private static final long SNAPSHOT_ENTRIES =
      Long.parseLong(ServerSetting.SNAPSHOT_COUNT.otherwise());

  private static final long CATCH_UP_ENTRIES =
      Long.parseLong(ServerSetting.SNAPSHOT_CATCHUP_ENTRIES.otherwise());

  /// Distance between the client and peer ports if only one of them is set.
  private static final int PEER_DISTANCE = 1000;

  private final LocalSettings settings;
  private final String host;

  /// The folder of the primary or of the standby. Empty if the plan covers the whole trial.
  private final String folder;

  ClusterPlan(LocalSettings settings) {
    this(settings, "");
  }

  private ClusterPlan(LocalSettings settings, String folder) {
    this.folder = folder;
    this.settings = settings;
    host = settings.text(LocalSetting.SERVER_HOST).orElse(LocalNode.LOOPBACK);
  }

  Path directory() {
    return settings
        .path(LocalSetting.SERVER_DATA_BASE_PATH)
        .orElseGet(() -> Path.of(".cluster").toAbsolutePath())
        .resolve(folder);
  }

  /// The flag that selects this cluster in a suggested command, with a leading space. Empty for the
  /// default directory.
  String directoryFlag() {
    return settings
        .path(LocalSetting.SERVER_DATA_BASE_PATH)
        .map(path -> " --dir=" + ShellWord.of(path.toString()))
        .orElse("");
  }

  ClusterPlan in(String site) {
    return new ClusterPlan(settings, site);
  }

  boolean isPair() {
    return settings
        .text(LocalSetting.SERVER_STANDBY)
        .filter(text -> ServerSettings.isOn("--standby", text))
        .isPresent();
  }

  /// The nodes of a new primary and its standby.
  List<LocalNode> nodesOfPair() {
    refuse(LocalSetting.SERVER_STANDBY, !Files.exists(directory().resolve("nodes")), "no standby");
    if (datacenters() > 1) {
      throw settings.wrong(
          LocalSetting.SERVER_DATACENTERS, "cannot be combined with a standby in a trial");
    }
    requireLoopback();
    return nodes();
  }

  /// Returns the address of `SERVER_HOST`, which must belong to this machine.
  InetAddress listenAddress() {
    if (!host.matches("[0-9A-Za-z._-]+|[0-9A-Fa-f:.]+")) {
      throw settings.wrong(
          LocalSetting.SERVER_HOST, "must be a name or address without scheme and port");
    }
    try {
      var found = InetAddress.getByName(host);
      if (found.isAnyLocalAddress() || NetworkInterface.getByInetAddress(found) != null) {
        return found;
      }
    } catch (SocketException e) {
      throw settings.wrong(LocalSetting.SERVER_HOST, "cannot be checked: " + e.getMessage());
    } catch (IOException e) {
      // an unknown name, reported below
    }
    throw settings.wrong(
        LocalSetting.SERVER_HOST,
        "is not a name or address of this machine, on which all nodes run. Use 127.0.0.1, or"
            + " 0.0.0.0 for clients on other machines");
  }

  private int count() {
    if (isPair()) {
      return 2
          * (int) settings.number(LocalSetting.SERVER_NODE_COUNT, 1, PORTS.size() / 2).orElse(1);
    }
    return (int)
        settings
            .number(LocalSetting.SERVER_NODE_COUNT, 1, PORTS.size())
            .orElse(datacenters() == 2 ? 5 : 3);
  }

  int datacenters() {
    return (int) settings.number(LocalSetting.SERVER_DATACENTERS, 1, 3).orElse(1);
  }

  long roundTripMillis() {
    var text = settings.text(LocalSetting.SERVER_ROUND_TRIP).orElse("80").replaceFirst(" *ms$", "");
    if (!text.matches("[0-9]{1,3}")) {
      throw settings.wrong(
          LocalSetting.SERVER_ROUND_TRIP, "is not a number of milliseconds from 0 to 999");
    }
    return Long.parseLong(text);
  }

  /// Checks that the nodes of a new cluster can be spread over its datacenters.
  void checkDatacenters() {
    if (count() < 3 || (datacenters() == 2 && count() % 2 == 0)) {
      throw settings.wrong(
          LocalSetting.SERVER_DATACENTERS,
          "does not fit " + count() + " nodes: use --node-count=3, 5 or 7");
    }
    requireLoopback();
  }

  private void requireLoopback() {
    if (!listenAddress().isAnyLocalAddress()
        && !listenAddress().equals(InetAddress.getLoopbackAddress())) {
      throw settings.wrong(
          LocalSetting.SERVER_HOST, "cannot have delayed links: use 127.0.0.1 or 0.0.0.0");
    }
  }

  /// Checks that the settings agree with the datacenters of a cluster that has data.
  void checkDatacenters(int known) {
    refuse(
        LocalSetting.SERVER_DATACENTERS,
        known == datacenters(),
        known == 1 ? "one datacenter" : known + " datacenters");
  }

  private OptionalLong base(LocalSetting setting) {
    return settings.number(setting, 1, MAX_PORT + 1 - count());
  }

  /// Returns the nodes of a new cluster.
  List<LocalNode> nodes() {
    listenAddress();
    var clients = base(LocalSetting.SERVER_CLIENT_PORT_BASE);
    var peers = base(LocalSetting.SERVER_PEER_PORT_BASE);
    if (clients.isEmpty() && peers.isEmpty()) {
      return usual();
    }
    long first = clients.orElse(PORTS.getFirst());
    long above = first + PEER_DISTANCE + count() <= MAX_PORT ? PEER_DISTANCE : -PEER_DISTANCE;
    long firstPeer = peers.orElse(first + above);
    if (Math.abs(first - firstPeer) < count()) {
      throw settings.wrong(
          peers.isPresent()
              ? LocalSetting.SERVER_PEER_PORT_BASE
              : LocalSetting.SERVER_CLIENT_PORT_BASE,
          "gives the same port to two of the %d nodes: clients have %d to %d, peers %d to %d. Move them apart"
              .formatted(count(), first, first + count() - 1, firstPeer, firstPeer + count() - 1));
    }
    var nodes = new ArrayList<LocalNode>();
    for (int i = 0; i < count(); i++) {
      nodes.add(LocalNode.planned("n" + (i + 1), host, (int) first + i, (int) firstPeer + i));
    }
    return nodes;
  }

  /// Returns nodes at etcd's usual ports, or at free ones near them.
  private List<LocalNode> usual() {
    var address = listenAddress();
    var nodes = new ArrayList<LocalNode>();
    var taken = new HashSet<Integer>();
    for (int wanted : PORTS.subList(0, count())) {
      int port = FreePorts.pairFrom(address, wanted, taken);
      if (port != wanted) {
        System.out.println("note: port " + wanted + " or the next is taken; using " + port);
      }
      taken.add(port);
      nodes.add(LocalNode.planned("n" + (nodes.size() + 1), host, port, port + 1));
    }
    return nodes;
  }

  /// Checks that the settings agree with a cluster that has data. Its members and their addresses
  /// are part of the data.
  void check(List<LocalNode> known) {
    var first = known.getFirst();
    refuse(LocalSetting.SERVER_NODE_COUNT, known.size() == count(), known.size() + " nodes");
    refuse(LocalSetting.SERVER_HOST, first.host().equals(host), "nodes at " + first.host());
    refuse(
        LocalSetting.SERVER_CLIENT_PORT_BASE,
        base(LocalSetting.SERVER_CLIENT_PORT_BASE).orElse(0) == first.port(),
        "client ports from " + first.port() + " on");
    refuse(
        LocalSetting.SERVER_PEER_PORT_BASE,
        base(LocalSetting.SERVER_PEER_PORT_BASE).orElse(0) == first.peerPort(),
        "peer ports from " + first.peerPort() + " on");
  }

  private void refuse(LocalSetting setting, boolean same, String has) {
    if (settings.given(setting) && !same) {
      throw settings.wrong(
          setting,
          "does not fit the cluster in %s, which has %s since its first start. Remove the setting; or delete that cluster with its data: concord cluster delete%s"
              .formatted(directory(), has, directoryFlag()));
    }
  }

  /// Returns the flags of a node that follow from the settings.
  List<String> serverFlags(LocalNode node) {
    var flags = new ArrayList<String>();
    var entries = settings.number(LocalSetting.SERVER_MAX_WAL_ENTRIES, 100, Long.MAX_VALUE);
    var interval = settings.number(LocalSetting.SERVER_SNAPSHOT_INTERVAL, 100, Long.MAX_VALUE);
    if (entries.isPresent() || interval.isPresent()) {
      long most = entries.orElse(Long.MAX_VALUE);
      flags.add("--snapshot-count=" + Math.min(most, interval.orElse(SNAPSHOT_ENTRIES)));
      flags.add("--snapshot-catchup-entries=" + Math.min(most, CATCH_UP_ENTRIES));
    }
    settings
        .name(LocalSetting.SERVER_WAL_SUBDIR)
        .ifPresent(name -> {
          if (name.matches("n[1-9]([.]log)?|nodes|links")) {
            throw settings.wrong(
                LocalSetting.SERVER_WAL_SUBDIR, "is in use for the nodes: choose another name");
          }
          flags.add("--wal-dir=" + directory().resolve(name).resolve(node.name()));
        });
    if (node.isEverywhere()) {
      var reachable = DefaultHost.find().orElse(LocalNode.LOOPBACK);
      flags.add("--advertise-client-urls=" + LocalNode.url(reachable, node.port()));
    }
    return flags;
  }

  /// Returns notes about settings that name a file which the nodes do not have.
  List<String> notes() {
    var notes = new ArrayList<>(settings.notes());
    settings
        .text(LocalSetting.SERVER_RAFT_STATE_FILE)
        .ifPresent(name ->
            notes.add(
                LocalSetting.SERVER_RAFT_STATE_FILE
                    + ": there is no file "
                    + name
                    + "; term and vote of a node are in its log, "
                    + directory().resolve("n1").resolve("wal")));
    settings
        .text(LocalSetting.SERVER_SNAPSHOT_FILE)
        .ifPresent(name ->
            notes.add(
                LocalSetting.SERVER_SNAPSHOT_FILE
                    + ": there is no file "
                    + name
                    + "; the state of a node is in "
                    + directory().resolve("n1").resolve("state")));
    return notes;
  }
}
