package io.concordkv.client;

import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.thread.ClientThreads;
import io.grpc.Deadline;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// The watches of a client. They share one timer and their searches for a member, so their number
/// costs no threads. This object is the lock of all watches and their streams.
final class WatchSessions {
  private static final long TICK_MILLIS = 500;

  /// Time limit of the search for a member with a leader. After it, a member without one suffices.
  private static final long SEARCH_MILLIS = 2000;

  /// The number of fruitless searches after which the pause no longer grows.
  private static final int MAX_BACKOFFS = 5;

  private record Search(List<MemberConnection> candidates, long patienceMillis, int backoffs) {}

  private final CallRouter calls;
  private final Set<WatchSession> sessions = new HashSet<>();
  private final Map<Search, CompletableFuture<MemberSearch.Result>> searches = new HashMap<>();
  private boolean ticking;

  WatchSessions(CallRouter calls) {
    this.calls = calls;
  }

  synchronized void add(WatchSession session) {
    sessions.add(session);
    session.tick();
    schedule();
  }

  synchronized void remove(WatchSession session) {
    sessions.remove(session);
  }

  private void schedule() {
    if (!ticking && !sessions.isEmpty()) {
      ticking = true;
      calls.later(TICK_MILLIS, this::tick);
    }
  }

  private synchronized void tick() {
    ticking = false;
    schedule();
    checkAll();
  }

  /// Lets each watch check its member, its reader and its client.
  synchronized void checkAll() {
    List.copyOf(sessions).forEach(WatchSession::tick);
  }

  /// Starts or joins a search. It completes on a thread that holds no lock.
  ///
  /// @param fruitless the number of earlier searches, which determines the pause before this one
  synchronized CompletableFuture<MemberSearch.Result> search(
      List<MemberConnection> candidates, long patienceMillis, int fruitless) {
    return searches.computeIfAbsent(
        new Search(candidates, patienceMillis, Math.min(fruitless, MAX_BACKOFFS)), this::start);
  }

  private CompletableFuture<MemberSearch.Result> start(Search search) {
    var done = new CompletableFuture<MemberSearch.Result>();
    calls.later(
        search.backoffs == 0 ? 0 : RetryBackoff.millis(search.backoffs),
        () -> {
          var limit = Deadline.after(SEARCH_MILLIS, TimeUnit.MILLISECONDS);
          var _ =
              new MemberSearch(calls, search.candidates, true, search.patienceMillis, limit)
                  .start()
                  .thenAcceptAsync(
                      result -> {
                        synchronized (this) {
                          searches.remove(search);
                        }
                        done.complete(result);
                      },
                      ClientThreads::execute);
        });
    return done;
  }
}
