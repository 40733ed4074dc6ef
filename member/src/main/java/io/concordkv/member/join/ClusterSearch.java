package io.concordkv.member.join;

import io.concordkv.base.ConcordException;
import io.concordkv.member.options.JoinOptions;
import io.concordkv.node.join.JoinMessage;
import io.concordkv.node.join.ReturningMember;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Sends the requests of a [ReturningMember], to all its targets at once.
public final class ClusterSearch {
  /// Longest delay of a start by addresses that do not respond.
  private static final Duration START_LIMIT = Duration.ofSeconds(3);

  private static final Duration ROUND_LIMIT = Duration.ofSeconds(60);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final JoinCalls calls;
  private final ReturningMember member;
  private final Consumer<List<Member>> found;
  private volatile boolean stopped;

  /// @param found gets the reported members after each response, on any thread
  public ClusterSearch(
      JoinOptions options,
      MemberIdentity identity,
      List<String> peerUrls,
      Consumer<List<Member>> found) {
    calls = new JoinCalls(options);
    member = new ReturningMember(identity, peerUrls, options.urls());
    this.found = found;
  }

  /// Blocks until the first response of a member. Returns whether this member was removed.
  ///
  /// @throws ConcordException if it runs in another process
  public boolean askBeforeOpening() {
    round(false, START_LIMIT);
    return member.isRemoved();
  }

  /// Repeats the requests on another thread, until [#stop] or until a listener is called.
  ///
  /// @param rejected called if this member runs in another process
  public void repeat(Runnable removed, Consumer<Throwable> rejected) {
    Thread.startVirtualThread(() -> {
      try {
        while (!stopped && !member.isRemoved()) {
          JoinCalls.pause(PAUSE);
          if (!stopped) {
            round(true, ROUND_LIMIT);
          }
        }
        if (!stopped) {
          removed.run();
        }
      } catch (ConcordException e) {
        rejected.accept(e);
      }
    });
  }

  /// Any thread may call it.
  public void stop() {
    stopped = true;
  }

  private void round(boolean running, Duration limit) {
    var request = member.request(running);
    var targets = member.targets();
    var results = new LinkedBlockingQueue<List<JoinMessage>>();
    targets.forEach(url -> Thread.startVirtualThread(() -> results.add(calls.send(url, request))));
    long end = System.nanoTime() + limit.toNanos();
    try {
      for (int i = 0; i < targets.size() && (running || !member.isAnswered()); i++) {
        var responses = results.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (responses == null || stopped) {
          return;
        }
        responses.forEach(member::receive);
        found.accept(member.found());
      }
    } catch (InterruptedException e) {
      throw JoinCalls.interrupted();
    }
  }
}
