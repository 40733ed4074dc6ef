package io.concordkv.cli.local;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.node.members.ClusterIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The datacenters of a local cluster: three with data, or two and a witness as the last node.
///
/// @param routes the way to the peer port of each node, or empty if the cluster has no datacenters
record StretchedTrial(List<TrialLinks.Route> routes) {
  static final String TOKEN = "local";
  static final List<String> SITES = List.of("east", "west", "north");

  static StretchedTrial plan(List<LocalNode> nodes, int datacenters) {
    var ports = TrialLinks.freePorts(nodes, nodes.size());
    var routes = new ArrayList<TrialLinks.Route>();
    for (int i = 0; i < nodes.size(); i++) {
      boolean witness = datacenters == 2 && i == nodes.size() - 1;
      long id = ClusterIds.member(List.of(LocalNode.url(LocalNode.LOOPBACK, ports.get(i))), TOKEN);
      routes.add(
          new TrialLinks.Route(
              ports.get(i),
              nodes.get(i).peerPort(),
              SITES.get(witness ? 2 : i % datacenters),
              witness ? 0 : id));
    }
    return new StretchedTrial(routes);
  }

  /// The number of datacenters with data.
  int datacenters() {
    return routes.isEmpty() ? 1 : routes.getLast().member() == 0 ? 2 : 3;
  }

  private Optional<TrialLinks.Route> route(LocalNode node) {
    return routes.stream().filter(route -> route.target() == node.peerPort()).findFirst();
  }

  boolean isWitness(LocalNode node) {
    return route(node).filter(route -> route.member() == 0).isPresent();
  }

  List<LocalNode> withData(List<LocalNode> nodes) {
    return nodes.stream().filter(node -> !isWitness(node)).toList();
  }

  /// The URL at which the other nodes reach `node`.
  String peerUrl(LocalNode node) {
    return route(node)
        .map(route -> LocalNode.url(LocalNode.LOOPBACK, route.port()))
        .orElse(node.peerUrl());
  }

  /// The flags with which `node` finds its cluster.
  List<String> flags(LocalNode node, List<LocalNode> all, long roundTripMillis) {
    var flags = new ArrayList<>(List.of("--initial-cluster-token=" + TOKEN));
    flags.add(
        (isWitness(node) ? all : withData(all))
            .stream()
                .map(each -> each.name() + "=" + peerUrl(each))
                .collect(Collectors.joining(",", "--initial-cluster=", "")));
    route(node)
        .ifPresent(route ->
            flags.addAll(
                List.of(
                    "--initial-advertise-peer-urls=" + peerUrl(node),
                    "--node-labels=datacenter=" + route.site(),
                    "--max-round-trip=" + roundTripMillis + "ms")));
    if (isWitness(node)) {
      flags.add("--initial-cluster-state=existing");
    }
    return flags;
  }

  /// Makes the witness a member, unless it is one. Returns false if the cluster is not ready for
  /// it.
  boolean admit(LocalNode witness, ConcordClient client) {
    try {
      if (client.cluster().members(true).getMembersList().stream()
          .noneMatch(member -> member.getIsWitness())) {
        var _ = client.cluster().addWitness(List.of(peerUrl(witness)));
      }
      return true;
    } catch (ClientException failure) {
      return LocalCluster.needsLogin(failure);
    }
  }

  /// Whether all members have published their datacenter.
  boolean isLabelled(ConcordClient client) {
    try {
      return routes.isEmpty()
          || client.cluster().members(true).getMembersList().stream()
              .noneMatch(member -> member.getDatacenter().isEmpty());
    } catch (ClientException failure) {
      return LocalCluster.needsLogin(failure);
    }
  }

  void explain(List<LocalNode> nodes) {
    if (!routes.isEmpty()) {
      var sites = new TreeMap<String, List<LocalNode>>();
      withData(nodes)
          .forEach(node ->
              sites
                  .computeIfAbsent(route(node).orElseThrow().site(), _ -> new ArrayList<>())
                  .add(node));
      explain(sites, "docs/operate/datacenters.md");
    }
  }

  static void explain(SortedMap<String, List<LocalNode>> sites, String page) {
    System.out.println("The endpoints of each datacenter, for the drills in " + page + ":");
    sites.forEach((site, nodes) ->
        System.out.println(
            "  export "
                + site.toUpperCase(Locale.ROOT)
                + "="
                + nodes.stream().map(LocalNode::address).collect(Collectors.joining(","))));
    System.out.println();
  }
}
