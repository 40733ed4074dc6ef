package io.concordkv.node.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The replicas, or the leaders, of each node during one run of the balancer. It rates moves.
///
/// The imbalance is the sum of the squares of each node's size and request rate, both relative to
/// their mean. A move must reduce it even if each rate is wrong by 10 %, so noise starts no moves.
final class NodeLoads {
  private static final double RATE_ERROR = 0.1;

  /// Lower bound of the mean rate, per second. Lighter traffic counts less than sizes do.
  private static final double MIN_MEAN_RATE = 200;

  /// Nodes whose rates differ by less, per second, count as equally busy.
  private static final double MIN_RATE_DIFFERENCE = 100;

  /// A move for traffic takes at least this part of the rate from its source.
  private static final double MIN_RELIEF = 0.01;

  /// A move for size narrows the difference by at least this part of the moved size.
  private static final double MIN_BENEFIT = 0.25;

  /// A replica, or the leadership, of a shard.
  ///
  /// @param size its bytes, or 1 if only the number counts
  /// @param rate its requests per second
  /// @param mayMoveTo its permitted targets. The search calls it very often
  record Share(
      long shard, int keyspace, double size, double rate, Predicate<PlacementNode> mayMoveTo) {}

  record Move(Share share, Holder from, Holder to) {}

  /// A node with its shares.
  static final class Holder {
    final long id;
    final PlacementNode node;
    final TreeMap<Integer, List<Share>> byKeyspace = new TreeMap<>();

    /// The sum of the sizes of this node's shares.
    private double size;

    /// The sum of their rates.
    private double rate;

    private Holder(PlacementNode node) {
      this.node = node;
      id = node.id();
    }

    List<Share> shares(int keyspace) {
      return byKeyspace.getOrDefault(keyspace, List.of());
    }

    int count(int keyspace) {
      return shares(keyspace).size();
    }

    private void add(Share share) {
      byKeyspace.computeIfAbsent(share.keyspace, _ -> new ArrayList<>()).add(share);
      size += share.size;
      rate += share.rate;
    }
  }

  private final TreeMap<Long, Holder> holders = new TreeMap<>();
  private final double tolerance;

  /// The mean size of a node's replicas.
  private double meanSize;

  /// The mean rate of a node's requests.
  private double meanRate;

  /// @param tolerance the relative difference up to which two nodes count as equal in size
  NodeLoads(Collection<PlacementNode> nodes, double tolerance) {
    this.tolerance = tolerance;
    nodes.stream()
        .filter(PlacementNode::ready)
        .forEach(node -> holders.put(node.id(), new Holder(node)));
  }

  /// Adds a share, unless the node is not ready.
  void add(long node, Share share) {
    var holder = holders.get(node);
    if (holder != null) {
      holder.add(share);
      meanSize += share.size / holders.size();
      meanRate += share.rate / holders.size();
    }
  }

  Collection<Holder> holders() {
    return holders.values();
  }

  void apply(Move move) {
    move.from.shares(move.share.keyspace).remove(move.share);
    move.from.size -= move.share.size;
    move.from.rate -= move.share.rate;
    move.to.add(move.share);
  }

  double weight(Holder holder) {
    return holder.size / meanSize + holder.rate / rateUnit();
  }

  double weight(Share share) {
    return share.size / meanSize + share.rate / rateUnit();
  }

  private double rateUnit() {
    return Math.max(MIN_MEAN_RATE, meanRate);
  }

  /// Whether `from` is so much larger or busier than `to` that a move may be worth its cost.
  boolean exceeds(Holder from, Holder to) {
    return isLarger(from, to) || isBusier(from, to);
  }

  private boolean isLarger(Holder from, Holder to) {
    return from.size - to.size > tolerance * from.size;
  }

  private static boolean isBusier(Holder from, Holder to) {
    return from.rate - to.rate > Math.max(MIN_RATE_DIFFERENCE, 2 * RATE_ERROR * from.rate);
  }

  /// Whether a step is worth its cost.
  ///
  /// @param step one move, or a cycle in which each node gives one share and gets one
  /// @param forTraffic whether a difference in traffic alone justifies it
  boolean isWorthwhile(List<Move> step, boolean forTraffic) {
    var first = step.getFirst();
    double size = first.share.size - (step.size() == 1 ? 0 : step.getLast().share.size);
    double rate = first.share.rate - (step.size() == 1 ? 0 : step.getLast().share.rate);
    boolean bySize =
        isLarger(first.from, first.to)
            && Math.min(size, first.from.size - first.to.size - size)
                > MIN_BENEFIT * first.share.size;
    boolean byRate =
        forTraffic
            && isBusier(first.from, first.to)
            && rate > MIN_RELIEF * first.from.rate
            && rateGain(step) > 0;
    return (bySize || byRate) && gain(step) > 0;
  }

  /// Half of the amount by which a step reduces the imbalance at least.
  double gain(List<Move> step) {
    double gain = 0;
    for (int i = 0; i < step.size(); i++) {
      var move = step.get(i);
      double passedOn = step.size() == 1 ? 0 : step.get((i + 1) % step.size()).share.size;
      gain += move.share.size * ((move.from.size - move.share.size) - (move.to.size - passedOn));
    }
    double ofRates = rateGain(step);
    // The mean is measured, too.
    double unit = rateUnit() * (ofRates > 0 ? 1 + RATE_ERROR : 1 - RATE_ERROR);
    return gain / (meanSize * meanSize) + ofRates / (unit * unit);
  }

  /// Each share gains its rate times the difference between the rates that stay on its two nodes.
  /// The error has three terms: that of the moved rates, that of the others, and their product.
  private static double rateGain(List<Move> step) {
    double gain = 0;
    double error = 0;
    for (int i = 0; i < step.size(); i++) {
      var move = step.get(i);
      double rate = move.share.rate;
      double passedOn = step.size() == 1 ? 0 : step.get((i + 1) % step.size()).share.rate;
      double atSource = move.from.rate - rate;
      double atTarget = move.to.rate - passedOn;
      gain += rate * (atSource - atTarget);
      error += rate * Math.abs(atSource - atTarget);
      error += atTarget * Math.abs(rate - passedOn) + (step.size() == 1 ? atSource * rate : 0);
      error += RATE_ERROR * rate * (atSource + atTarget);
    }
    return gain - RATE_ERROR * error;
  }
}
