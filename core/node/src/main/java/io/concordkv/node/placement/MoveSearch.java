package io.concordkv.node.placement;

import io.concordkv.node.placement.NodeLoads.Holder;
import io.concordkv.node.placement.NodeLoads.Move;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// A greedy search for the moves of replicas, or of leaders, in one run of the balancer.
///
/// [#spread] equalizes the counts within each keyspace. [#level] reduces the imbalance of
/// [NodeLoads], and keeps the keyspaces as even as they are. So neither undoes the other.
final class MoveSearch {
  /// A run adds no step after this many moves, which bounds its time on the loop.
  private static final int MAX_RUN_MOVES = 64;

  private final NodeLoads loads;
  private final int maxNodeMoves;
  private final int maxHops;
  private final TreeMap<Long, Move> byShard = new TreeMap<>();
  private final TreeMap<Long, Integer> nodeMoves = new TreeMap<>();

  /// The lightest move of each link, valid until the next step.
  private final Map<Link, Optional<Move>> lightest = new LinkedHashMap<>();

  private record Link(int keyspace, long from, long to) {}

  /// @param maxNodeMoves limit of the moves from or to each node
  /// @param maxHops limit of the moves in a chain, which connects nodes without a direct move
  MoveSearch(NodeLoads loads, int maxNodeMoves, int maxHops) {
    this.loads = loads;
    this.maxNodeMoves = maxNodeMoves;
    this.maxHops = maxHops;
  }

  /// The planned moves, at most one for each shard.
  List<Move> moves() {
    return List.copyOf(byShard.values());
  }

  void spread() {
    var keyspaces = new TreeSet<Integer>();
    for (var holder : loads.holders()) {
      holder.byKeyspace.keySet().stream()
          .filter(id -> holder.count(id) > 1)
          .forEach(keyspaces::add);
    }
    keyspaces.forEach(this::spread);
  }

  /// Stops if the best step must wait for the next run, which might have to undo a worse one.
  private void spread(int keyspace) {
    var order =
        Comparator.comparingInt((Holder each) -> each.count(keyspace))
            .thenComparingDouble(loads::weight);
    var sources = new ArrayList<>(loads.holders());
    int before = byShard.size();
    while (!sources.isEmpty()) {
      sources.sort(order);
      var from = sources.getLast();
      var targets =
          loads.holders().stream()
              .filter(to -> from.count(keyspace) - to.count(keyspace) > 1)
              .sorted(order)
              .toList();
      if (targets.isEmpty()) {
        return;
      }
      var step = spreadingStep(keyspace, from, targets);
      if (step.isEmpty() && byShard.size() == before) {
        sources.removeLast();
      } else if (step.isEmpty() || !fits(step)) {
        return;
      } else {
        apply(step);
      }
    }
  }

  private List<Move> spreadingStep(int keyspace, Holder from, List<Holder> targets) {
    for (var to : targets) {
      var step = best(direct(keyspace, from, to).stream().map(List::of));
      if (!step.isEmpty()) {
        return step;
      }
    }
    return chain(keyspace, from, targets, maxHops);
  }

  /// @param keepsSpread whether the counts within a keyspace must stay as even as they are
  /// @param rests whether a share must not move because of traffic alone
  void level(boolean keepsSpread, Predicate<Move> rests) {
    Comparator<Holder> order = Comparator.comparingDouble(loads::weight);
    var sources = new ArrayList<>(loads.holders());
    while (!sources.isEmpty()) {
      sources.sort(order);
      var from = sources.getLast();
      loads.holders().stream()
          .filter(to -> hasBudget(from, 1) && hasBudget(to, 1) && loads.exceeds(from, to))
          .sorted(order)
          .map(to ->
              best(
                  levelingSteps(from, to, keepsSpread).stream()
                      .filter(step -> loads.isWorthwhile(step, true) && fits(step))
                      .filter(step ->
                          step.stream().noneMatch(rests) || loads.isWorthwhile(step, false))))
          .filter(step -> !step.isEmpty())
          .findFirst()
          .ifPresentOrElse(this::apply, sources::removeLast);
    }
  }

  /// Single moves, and swaps for the lightest share of the same keyspace.
  private List<List<Move>> levelingSteps(Holder from, Holder to, boolean keepsSpread) {
    var steps = new ArrayList<List<Move>>();
    for (int keyspace : from.byKeyspace.keySet()) {
      var moves = direct(keyspace, from, to);
      if (moves.isEmpty()) {
        continue;
      }
      if (!keepsSpread || from.count(keyspace) > to.count(keyspace)) {
        moves.forEach(move -> steps.add(List.of(move)));
      }
      if (keepsSpread && to.count(keyspace) > 0) {
        var back = chain(keyspace, to, List.of(from), Math.min(2, maxHops));
        if (!back.isEmpty()) {
          moves.forEach(move -> steps.add(joined(List.of(move), back)));
        }
      }
    }
    return steps;
  }

  private static List<Move> joined(List<Move> first, List<Move> second) {
    var all = new ArrayList<>(first);
    all.addAll(second);
    return all;
  }

  private List<Move> direct(int keyspace, Holder from, Holder to) {
    var moves = new ArrayList<Move>();
    for (var share : from.shares(keyspace)) {
      if (share.mayMoveTo().test(to.node) && !byShard.containsKey(share.shard())) {
        moves.add(new Move(share, from, to));
      }
    }
    return moves;
  }

  private Optional<Move> lightest(int keyspace, Holder from, Holder to) {
    return lightest.computeIfAbsent(
        new Link(keyspace, from.id, to.id),
        _ ->
            direct(keyspace, from, to).stream()
                .min(Comparator.comparingDouble(move -> loads.weight(move.share()))));
  }

  /// The shortest chain of light shares to one of `targets`, by breadth-first search; may be empty.
  private List<Move> chain(int keyspace, Holder start, List<Holder> targets, int hops) {
    var seen = new TreeSet<>(List.of(start.id));
    var open = new ArrayDeque<List<Move>>();
    open.add(List.of());
    while (!open.isEmpty()) {
      var path = open.remove();
      var from = path.isEmpty() ? start : path.getLast().to();
      for (var to : targets) {
        var last = lightest(keyspace, from, to);
        if (last.isPresent()) {
          return joined(path, List.of(last.get()));
        }
      }
      if (path.size() + 1 < hops) {
        for (var to : loads.holders()) {
          var next = lightest(keyspace, from, to);
          if (next.isPresent() && seen.add(to.id)) {
            open.add(joined(path, List.of(next.get())));
          }
        }
      }
    }
    return List.of();
  }

  private List<Move> best(Stream<List<Move>> steps) {
    return steps
        .max(Comparator.comparingDouble(step -> loads.gain(step) / step.size()))
        .orElse(List.of());
  }

  private boolean fits(List<Move> step) {
    int moves = Math.min(2, step.size());
    return step.stream()
        .allMatch(move -> hasBudget(move.from(), moves) && hasBudget(move.to(), moves));
  }

  private boolean hasBudget(Holder holder, int moves) {
    return byShard.size() < MAX_RUN_MOVES
        && nodeMoves.getOrDefault(holder.id, 0) + moves <= maxNodeMoves;
  }

  private void apply(List<Move> step) {
    lightest.clear();
    for (var move : step) {
      loads.apply(move);
      byShard.put(move.share().shard(), move);
      nodeMoves.merge(move.from().id, 1, Integer::sum);
      nodeMoves.merge(move.to().id, 1, Integer::sum);
    }
  }
}
