package io.concordkv.cli.local;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// A primary cluster `east` and its standby `west` on this machine, with a slow link between them.
/// Each is a local cluster in a folder of its name.
final class TrialPair {
  private static final List<String> SITES = List.of("east", "west");

  private final ClusterPlan plan;
  private final TrialLinks links;

  TrialPair(ClusterPlan plan) {
    this.plan = plan;
    links = new TrialLinks(plan.directory());
  }

  boolean exists() {
    return !links.routes().isEmpty() && cluster(SITES.getFirst()).exists();
  }

  private LocalCluster cluster(String site) {
    var other = SITES.get(1 - SITES.indexOf(site));
    return new LocalCluster(
        plan.in(site),
        _ ->
            List.of(
                links.routes().stream()
                    .filter(route -> route.site().equals(other))
                    .map(route -> LocalNode.url(LocalNode.LOOPBACK, route.port()))
                    .collect(Collectors.joining(",", "--peer-cluster=" + other + "=", ""))));
  }

  void start() {
    long begun = System.nanoTime();
    boolean fresh = !exists();
    var nodes = fresh ? define() : new TreeMap<String, List<LocalNode>>();
    SITES.forEach(site -> nodes.computeIfAbsent(site, _ -> cluster(site).known()));
    links.start(plan.roundTripMillis());
    nodes.replaceAll((site, planned) -> cluster(site).launch(planned));
    nodes.forEach((site, launched) -> cluster(site).awaitServing(launched, begun));
    if (links.isPairing()) {
      try (var west = LocalCluster.client(nodes.getOrDefault("west", List.of()))) {
        cluster("west").await("west does not follow east", () -> follows(west));
      }
      links.setPairing(false);
      System.out.println("west is the standby of east.");
    }
    StretchedTrial.explain(nodes, "docs/operate/standby.md");
    nodes.forEach((site, all) ->
        System.out.printf("Web console of %s: %s/console/%n", site, all.getFirst().clientUrl()));
  }

  private SortedMap<String, List<LocalNode>> define() {
    var all = plan.nodesOfPair();
    var ports = TrialLinks.freePorts(all, all.size());
    var nodes = new TreeMap<String, List<LocalNode>>();
    var routes = new ArrayList<TrialLinks.Route>();
    for (int i = 0; i < all.size(); i++) {
      var site = SITES.get(2 * i / all.size());
      nodes.computeIfAbsent(site, _ -> new ArrayList<>()).add(all.get(i));
      routes.add(new TrialLinks.Route(ports.get(i), all.get(i).port(), site, 0));
    }
    links.define(routes);
    links.setPairing(true);
    return nodes;
  }

  private static boolean follows(ConcordClient west) {
    try {
      return west.standby().follow("east", Duration.ZERO, false).getComplete();
    } catch (ClientException notYet) {
      return false;
    }
  }

  /// Stops the named clusters; without a name, both and their link.
  void stop(List<String> sites) {
    if (!SITES.containsAll(sites)) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "the clusters of this trial are east and west");
    }
    (sites.isEmpty() ? SITES : sites).forEach(site -> cluster(site).stop());
    if (sites.isEmpty()) {
      links.stop();
    }
  }

  void delete() {
    SITES.forEach(site -> cluster(site).delete());
    links.stop();
    try {
      links.delete();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
