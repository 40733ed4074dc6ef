package io.concordkv.node.leases;

import io.concordkv.base.env.Env;
import io.concordkv.mvcc.lease.Lessor;
import java.util.TreeSet;

/// Decides on the leader whether a copy of a lease ends with its timer. It ends only after its home
/// shard has said that the original is gone. Otherwise it gets the remaining time of the original.
final class LeaseCopies {
  /// Time after which a question without a response is asked again.
  private static final long RETRY_SECONDS = 3;

  /// The longest time between two questions. A revocation may have missed this shard.
  private static final long MAX_SECONDS = 300;

  /// Limit of the questions in one sweep.
  private static final int MAX_QUESTIONS = 1000;

  private final Lessor lessor;
  private final int maxQuestions;
  private final LeaseHomes homes;
  private final TreeSet<Long> ended = new TreeSet<>();

  LeaseCopies(Env env, Lessor lessor, LeaseHomes homes) {
    maxQuestions = env.limit("lease/questions", MAX_QUESTIONS, 3);
    this.lessor = lessor;
    this.homes = homes;
  }

  void sweep() {
    ended.removeIf(lease -> lessor.remainingSeconds(lease) < 0);
    lessor.expired(maxQuestions).stream().filter(this::needsHome).forEach(this::ask);
  }

  /// Whether the end of the timer does not end the lease yet.
  boolean needsHome(long lease) {
    return homes.isCopy(lease) && !ended.contains(lease);
  }

  private void ask(long lease) {
    lessor.reschedule(lease, RETRY_SECONDS);
    homes.askRemaining(
        lease,
        seconds -> {
          if (seconds < 0) {
            ended.add(lease);
          }
          lessor.reschedule(lease, Math.min(seconds + 1, MAX_SECONDS));
        });
  }
}
