package io.concordkv.sim.workload;

import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.sim.check.ReadCheck;
import io.concordkv.sim.cluster.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/// Sends all kinds of API requests, over keys of its own. It does not wait for responses; the model
/// of the API checks them.
final class ApiExplorer {
  /// Index of the first read-only request among the requests to choose from. There are `READS` of
  /// them in a row.
  private static final int FIRST_READ = 7;

  private static final int READS = 4;

  /// Maximum number of runs of adjacent keys that are written or deleted in a row. Several of them
  /// split and merge inner pages, too.
  private static final int MAX_RUNS = 6;

  private static final long MAX_THINK_NANOS = Duration.ofMillis(600).toNanos();

  private final SimClients world;
  private final SplittableRandom chance;
  private final boolean compacts;
  private final RequestGenerator requests;

  ApiExplorer(SimClients world, SplittableRandom chance, boolean compacts) {
    this.world = world;
    this.chance = chance;
    this.compacts = compacts;
    requests = new RequestGenerator(chance, world::freshValue, () -> world.leases().some(chance));
  }

  void start() {
    if (!world.stopped()) {
      world.after(chance.nextLong(MAX_THINK_NANOS), this::ask);
    }
  }

  private void ask() {
    start();
    var up = world.up();
    var node = up.isEmpty() ? null : up.get(chance.nextInt(up.size()));
    var running = node == null ? null : node.up();
    if (node == null || running == null) {
      return;
    }
    var by = world.users().sender();
    long revision = world.reads().acknowledged();
    long compacted = world.compacted();
    boolean reads = world.onlyRead();
    switch (reads ? FIRST_READ + chance.nextInt(READS) : chance.nextInt(compacts ? 14 : 13)) {
      case 0, 1 -> world.write(node, running, requests.put(), by);
      case 2 -> world.write(node, running, requests.delete(), by);
      case 3, 4, 5, 6 -> world.write(node, running, requests.commit(revision, compacted), by);
      case FIRST_READ, 8, 9 -> range(node, running, requests.query(revision, compacted), by);
      case 10 -> read(node, running, requests.questions(revision, compacted), by);
      case 11, 12 -> {
        for (int runs = chance.nextInt(MAX_RUNS); runs >= 0; runs--) {
          world.write(node, running, requests.run());
        }
      }
      default -> compact(node, running);
    }
  }

  /// Compacts at the last deletion or at a random recent revision.
  private void compact(SimNode node, Node running) {
    long revision = world.reads().acknowledged();
    long at = chance.nextBoolean() ? world.deletedAt() : revision - chance.nextInt(60);
    if (at > 1) {
      world.compact(node, running, at, chance.nextBoolean());
      // This read precedes the purge. Whether a revision is readable must not depend on the
      // remaining data.
      world.write(node, running, requests.commitThatReadsAt(at - chance.nextInt(2)));
    }
  }

  private void range(SimNode node, Node running, RangeQuery query, RequestSender by) {
    boolean serializable = chance.nextBoolean();
    var ask = ask(node, running, serializable);
    var reply =
        Reply.<Answer<Result.Ranged>>from(
            answer -> {
              world.reads().ranged(ask, query, answer);
              world.reads().acknowledged(answer.header().revision());
            },
            error -> world.reads().failed(ask, List.of(query), error.code()));
    running
        .defaultShard()
        .range(
            query,
            serializable,
            world
                .users()
                .reply(
                    by,
                    oldest(running, serializable),
                    (principal, step) -> step.auth().refusal(principal, query.span(), false),
                    reply));
  }

  private void read(SimNode node, Node running, Operation.GuardedCommit commit, RequestSender by) {
    boolean serializable = chance.nextBoolean();
    var ask = ask(node, running, serializable);
    var reply =
        Reply.<Answer<Result>>from(
            answer -> {
              world.reads().committed(ask, commit, answer);
              world.reads().acknowledged(answer.header().revision());
            },
            error -> world.reads().failed(ask, queries(commit), error.code()));
    var checked =
        world
            .users()
            .reply(
                by,
                oldest(running, serializable),
                (principal, step) -> step.auth().refusal(principal, commit, _ -> List.of()),
                reply);
    if (serializable) {
      running.defaultShard().readSerializable(commit, checked);
    } else {
      running.defaultShard().write(commit, checked);
    }
  }

  /// Index of the oldest entry whose permissions may decide about a read.
  private long oldest(Node running, boolean serializable) {
    return serializable
        ? running.defaultShard().stateMachine().applied().last().index()
        : world.told();
  }

  private static List<RangeQuery> queries(Operation.GuardedCommit commit) {
    return List.of(commit.success(), commit.failure()).stream()
        .flatMap(List::stream)
        .map(operation -> ((Operation.Range) operation).query())
        .toList();
  }

  private ReadCheck.Ask ask(SimNode node, Node running, boolean serializable) {
    var store = running.defaultShard().stateMachine().store();
    return serializable
        ? world
            .reads()
            .serializable(node.name(), node.id(), store.revision(), store.compactRevision())
        : world.reads().linearizable(node.name(), node.id());
  }
}
