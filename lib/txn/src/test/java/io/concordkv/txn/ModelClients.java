package io.concordkv.txn;

import io.concordkv.txn.ModelRun.Kind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The clients of a run: writes, reads and commits.
final class ModelClients {
  private static final int MAX_TRIES = 60;

  private final ModelRun run;

  /// Time after which a client sends a commit without a response again.
  private final long resendNanos;

  ModelClients(ModelRun run) {
    this.run = run;
    resendNanos = (run.random.nextBoolean() ? 100 : 500) * ModelRun.MILLIS;
  }

  void start() {
    int choice = run.random.nextInt(100);
    var keys = keys(run.random.nextBoolean() ? 2 : 3);
    if (choice < 40) {
      put(keys.getFirst(), 0);
    } else if (choice < 50) {
      get(keys.getFirst());
    } else if (choice < 60) {
      new Interactive(keys(4), 0).next();
    } else if (choice < 88) {
      var commit = run.start(keys, run.random.nextBoolean() ? keys : keys.subList(0, 1));
      var priority = run.random.nextInt(4) == 0 ? Priority.LOW : Priority.NORMAL;
      var rank = new TransactionRank(priority, run.nanos, 1, commit.number());
      new Committing(commit, rank).attempt(0, false);
    } else {
      readTogether(keys, 0);
    }
  }

  private List<Integer> keys(int count) {
    var keys = new ArrayList<Integer>();
    while (keys.size() < count) {
      int key = run.random.nextInt(ModelRun.KEYS);
      if (!keys.contains(key)) {
        keys.add(key);
      }
    }
    return keys;
  }

  private void put(int key, int tries) {
    Runnable again =
        () -> {
          if (tries < 400) {
            run.after(2 * ModelRun.MILLIS, () -> put(key, tries + 1));
          }
        };
    run.send(() -> run.shardOf(key).addressed().put(key, again));
  }

  private interface Reader {
    void found(int version, long modified, long revision);
  }

  /// A linearizable read: a quorum has confirmed the leader, and no intent excludes it.
  private void read(int key, boolean pastIntents, int tries, Reader reader) {
    var leader = run.shardOf(key).addressed();
    run.after(
        run.delay(),
        () -> {
          if (!leader.canRead()) {
            return;
          }
          if (!pastIntents && leader.excludesRead(key)) {
            if (tries < 2000) {
              run.after(ModelRun.MILLIS, () -> read(key, false, tries + 1, reader));
            }
          } else {
            reader.found(leader.version(key), leader.modified(key), leader.revision());
          }
        });
  }

  private void get(int key) {
    read(
        key,
        run.breaks(BrokenRule.READ_PAST_INTENTS),
        0,
        (version, _, _) -> run.fact(Kind.READ, Map.of(key, version), List.of(), List.of()));
  }

  /// Reads several shards, and then checks that nothing has changed.
  private void readTogether(List<Integer> keys, int tries) {
    var seen = new TreeMap<Integer, Integer>();
    for (int key : keys) {
      read(
          key,
          false,
          0,
          (version, _, _) ->
              run.send(() -> {
                seen.put(key, version);
                if (seen.size() == keys.size()) {
                  validate(keys, seen, tries);
                }
              }));
    }
  }

  private void validate(List<Integer> keys, Map<Integer, Integer> seen, int tries) {
    long time = run.nanos;
    long place = run.nextSequence();
    var same = new ArrayList<Boolean>();
    for (int key : keys) {
      read(
          key,
          run.breaks(BrokenRule.VALIDATE_PAST_INTENTS),
          0,
          (version, _, _) ->
              run.send(() -> {
                same.add(seen.getOrDefault(key, 0) == version);
                if (same.size() < keys.size()) {
                  return;
                }
                if (!same.contains(false)) {
                  run.fact(time, place, Kind.READ, seen, List.of(), List.of());
                } else if (tries < 20) {
                  run.after(ModelRun.MILLIS, () -> readTogether(keys, tries + 1));
                }
              }));
    }
  }

  /// A transaction that reads one key after the other. All its reads are true at one read point.
  private final class Interactive {
    private final List<Integer> keys;
    private final int tries;
    private final LinkedHashMap<Integer, Integer> seen = new LinkedHashMap<>();

    /// For each shard a revision that is not later than the read point.
    private final TreeMap<Long, Long> known = new TreeMap<>();

    private long readNanos;
    private long readPlace;

    Interactive(List<Integer> keys, int tries) {
      this.keys = keys;
      this.tries = tries;
    }

    void next() {
      if (seen.size() == keys.size()) {
        run.fact(readNanos, readPlace, Kind.READ, seen, List.of(), List.of());
      } else {
        int key = keys.get(seen.size());
        run.after(
            run.between(0, 4 * ModelRun.MILLIS),
            () -> run.send(() -> read(key, false, 0, (v, m, r) -> found(key, v, m, r))));
      }
    }

    private void found(int key, int version, long modified, long revision) {
      long shard = run.shardOf(key).id();
      var before = new LinkedHashMap<>(seen);
      seen.put(key, version);
      var knownRevision = known.get(shard);
      if (knownRevision != null && modified <= knownRevision) {
        run.send(this::next);
        return;
      }
      readNanos = run.nanos;
      readPlace = run.nextSequence();
      known.put(shard, revision);
      if (before.isEmpty() || run.breaks(BrokenRule.NO_REVALIDATION)) {
        run.send(this::next);
        return;
      }
      var same = new ArrayList<Boolean>();
      for (int earlier : before.keySet()) {
        read(
            earlier,
            false,
            0,
            (v, _, r) ->
                run.send(() -> {
                  if (run.breaks(BrokenRule.RAISE_ALL_REVISIONS)) {
                    known.put(run.shardOf(earlier).id(), r);
                  }
                  same.add(before.getOrDefault(earlier, 0) == v);
                  if (same.size() == before.size()) {
                    validated(!same.contains(false));
                  }
                }));
      }
    }

    private void validated(boolean unchanged) {
      if (unchanged) {
        next();
      } else if (tries < 30) {
        run.after(
            run.between(ModelRun.MILLIS, 10 * ModelRun.MILLIS),
            () -> new Interactive(keys, tries + 1).next());
      }
    }
  }

  /// A commit with all its attempts.
  private final class Committing {
    private final ModelCommit commit;
    private final TransactionRank rank;

    /// The attempt whose response counts.
    private int current;

    Committing(ModelCommit commit, TransactionRank rank) {
      this.commit = commit;
      this.rank = rank;
    }

    void attempt(int number, boolean resent) {
      current = number;
      var shards =
          run.shards.stream()
              .filter(
                  shard -> commit.keys().stream().anyMatch(key -> run.shardOf(key).equals(shard)))
              .toList();
      var parts = shards.stream().map(shard -> commit.part(run, shard)).toList();
      boolean logged = resent && !run.breaks(BrokenRule.UNLOGGED_FAILURE);
      var attempt =
          new CommitAttempt(
              rank,
              commit.idempotencyKey(),
              logged,
              number > 0,
              parts,
              CommitAttempt.UNKNOWN_AGE_MILLIS);
      run.after(resendNanos, () -> again(number, true));
      run.send(() ->
          shards.getLast().addressed().begin(attempt, result -> answered(number, resent, result)));
    }

    private void again(int number, boolean resent) {
      if (number == current && number < MAX_TRIES) {
        attempt(number + 1, resent);
      }
    }

    private void answered(int number, boolean resent, AttemptResult result) {
      if (number != current) {
        return;
      }
      switch (result) {
        case AttemptResult.Committed _, AttemptResult.Added _, AttemptResult.Repeated _ ->
            end(true);
        case AttemptResult.Failed _, AttemptResult.Refused _ -> end(false);
        case AttemptResult.Again _, AttemptResult.Interrupted _ ->
            run.after(
                run.between(ModelRun.MILLIS, 20 * ModelRun.MILLIS), () -> again(number, resent));
        case AttemptResult.Unknown _ -> again(number, true);
      }
    }

    private void end(boolean committed) {
      current = -1;
      run.answered(commit.number(), committed);
    }
  }
}
