package io.concordkv.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Random orders of requests, releases, timeouts and expiries. After each step, no two holders
/// conflict, and each waiting request has a reason to wait.
final class InteractiveLocksProperty {
  private static final List<String> KEYS = List.of("a", "b", "c");
  private static final int WAIT_MILLIS = 1000;

  @ParameterizedTest
  @Tag("scaled")
  @EnumSource(DeadlockRule.class)
  void locks_exclude_each_other_and_no_request_waits_for_one_that_has_ended(DeadlockRule rule) {
    var seen = new TreeSet<String>();
    Gen.check(Repetitions.of(30, 300), gen -> new Run(gen, rule, seen).run());
    assertThat(seen).contains("DEADLOCK", "LOCK_HELD", "expired", "withdrawn", "replaced");
  }

  private record Lock(int age, Set<String> keys, boolean exclusive) {
    boolean excludes(Lock other) {
      return age != other.age
          && (exclusive || other.exclusive)
          && !Collections.disjoint(keys, other.keys);
    }
  }

  private record Request(long number, Lock lock, long sinceMillis) {}

  private static final class Run {
    private final Gen gen;
    private final Set<String> seen;
    private final LockedShard shard;

    /// By the age of the transaction, which is also its rank.
    private final TreeMap<Integer, Request> waiting = new TreeMap<>();

    private final TreeMap<Integer, Long> heardMillis = new TreeMap<>();
    private final TreeMap<Integer, Long> firstGrantMillis = new TreeMap<>();
    private final List<Lock> held = new ArrayList<>();
    private long nowMillis;

    Run(Gen gen, DeadlockRule rule, Set<String> seen) {
      this.gen = gen;
      this.seen = seen;
      shard = new LockedShard(1, rule);
    }

    void run() {
      for (int step = 0; step < 200; step++) {
        int age = gen.between(1, 5);
        switch (gen.weighted(5, 2, 3)) {
          case 0 -> request(age);
          case 1 -> {
            if (waiting.remove(age) != null) {
              seen.add("withdrawn");
            }
            end(age);
            shard.release(LockedShard.rank(age));
          }
          default -> pass(gen.oneOf(1, 20, 499, 500, 2000));
        }
        check();
      }
      for (int i = 0; i < 2; i++) {
        pass(5000);
        check();
      }
      assertThat(shard.transactions.isIdle()).isTrue();
    }

    private void request(int age) {
      var keys = new TreeSet<>(List.of(gen.oneOf(KEYS), gen.oneOf(KEYS)));
      var lock = new Lock(age, keys, gen.flag());
      var names = keys.toArray(String[]::new);
      long number =
          lock.exclusive
              ? shard.lock(LockedShard.rank(age), false, names)
              : shard.lockShared(LockedShard.rank(age), names);
      if (waiting.put(age, new Request(number, lock, nowMillis)) != null) {
        seen.add("replaced");
      }
      heardMillis.replace(age, nowMillis);
    }

    private void end(int age) {
      held.removeIf(lock -> lock.age == age);
      heardMillis.remove(age);
      firstGrantMillis.remove(age);
    }

    private void pass(int millis) {
      nowMillis += millis;
      for (int age : List.copyOf(heardMillis.keySet())) {
        if (nowMillis - heardMillis.getOrDefault(age, 0L) >= 5000
            || nowMillis - firstGrantMillis.getOrDefault(age, 0L) >= 30_000) {
          seen.add("expired");
          end(age);
        }
      }
      shard.pass(millis);
    }

    private void check() {
      for (var request : List.copyOf(waiting.values())) {
        var answer = shard.answers.remove(request.number);
        if (answer != null) {
          answered(request, answer);
        }
      }
      assertThat(shard.answers).as("answers to requests that have ended").isEmpty();
      assertThat(held).noneMatch(lock -> held.stream().anyMatch(lock::excludes));
      for (var request : waiting.values()) {
        var ahead = waiting.headMap(request.lock.age).values().stream().map(Request::lock);
        assertThat(Stream.concat(held.stream(), ahead).anyMatch(request.lock::excludes))
            .as("%s has a reason to wait", request)
            .isTrue();
        assertThat(nowMillis - request.sinceMillis).isLessThan(WAIT_MILLIS);
      }
    }

    private void answered(Request request, LockAnswer answer) {
      int age = request.lock.age;
      waiting.remove(age);
      if (answer instanceof LockAnswer.Refused refused) {
        seen.add(refused.code().name());
        if (refused.code() == ErrorCode.DEADLOCK) {
          end(age);
        } else {
          assertThat(nowMillis - request.sinceMillis).isGreaterThanOrEqualTo(WAIT_MILLIS);
        }
      } else {
        assertThat(waiting.headMap(age).values())
            .as("older requests that %s has overtaken", request)
            .noneMatch(older -> older.lock.excludes(request.lock));
        held.add(request.lock);
        heardMillis.put(age, nowMillis);
        firstGrantMillis.putIfAbsent(age, nowMillis);
      }
    }
  }
}
