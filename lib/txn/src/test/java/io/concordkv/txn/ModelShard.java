package io.concordkv.txn;

import java.util.ArrayList;
import java.util.List;

/// A shard of the model: its log, and the leaders that follow each other.
final class ModelShard {
  /// Time for which a deposed leader does not know about its successor.
  private static final long UNAWARE = 50 * ModelRun.MILLIS;

  private final ModelRun run;
  private final int number;
  final List<ModelEntry> log = new ArrayList<>();
  private long term = 1;
  private ModelLeader leader;
  private ModelLeader deposed;

  ModelShard(ModelRun run, int number) {
    this.run = run;
    this.number = number;
    leader = new ModelLeader(run, this, term, List.of(), List.of());
    deposed = leader;
  }

  /// Ids begin with 1, as real ones.
  long id() {
    return number + 1L;
  }

  ModelLeader leader() {
    return leader;
  }

  /// The receiver of a message: sometimes a deposed leader.
  ModelLeader addressed() {
    return deposed.leads() && run.random.nextBoolean() ? deposed : leader;
  }

  /// The successor knows fewer entries as committed, and has some of the uncommitted ones.
  void changeLeader() {
    var before = leader;
    if (deposed.leads() && !deposed.equals(before)) {
      deposed.end();
    }
    deposed = before;
    run.after(UNAWARE, before::end);
    int known = Math.max(0, log.size() - List.of(0, 0, 1, 3, 8).get(run.random.nextInt(5)));
    var tail = new ArrayList<>(log.subList(known, log.size()));
    var uncommitted = before.uncommitted();
    tail.addAll(uncommitted.subList(0, run.random.nextInt(uncommitted.size() + 1)));
    leader = new ModelLeader(run, this, ++term, log.subList(0, known), tail);
  }
}
