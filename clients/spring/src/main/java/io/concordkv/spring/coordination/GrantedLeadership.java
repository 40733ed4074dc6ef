package io.concordkv.spring.coordination;

import io.concordkv.client.coordination.Leadership;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.spring.support.RepeatedTask;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.leader.Candidate;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.LeaderEventPublisher;

/// The time from a won election to its revocation.

final class GrantedLeadership implements Context {
  /// The time for `onGranted` to follow its interrupt, before `onRevoked` begins.
  private static final long GRACE_MILLIS = 1000;

  private final Candidate candidate;
  private final Leadership leadership;
  private final LeaderEventPublisher events;
  private final CountDownLatch ended = new CountDownLatch(1);
  private final CountDownLatch announced = new CountDownLatch(1);
  private final CountDownLatch returned = new CountDownLatch(1);
  private volatile @Nullable Throwable failure;

  GrantedLeadership(Candidate candidate, Leadership leadership, LeaderEventPublisher events) {
    this.candidate = candidate;
    this.leadership = leadership;
    this.events = events;
  }

  @Override
  public boolean isLeader() {
    return ended.getCount() > 0 && leadership.held();
  }

  @Override
  public void yield() {
    ended.countDown();
  }

  @Override
  public String getRole() {
    return candidate.getRole();
  }

  Compare guard() {
    return leadership.guard();
  }

  /// Leads until a loss, a yield or an interrupt. It resigns after the application has stopped.
  void run() throws InterruptedException {
    var _ = leadership.lost().thenRun(ended::countDown);
    var work = new Thread(this::grant, "concord leader " + getRole());
    work.setUncaughtExceptionHandler((thread, thrown) -> fail(thrown));
    work.start();
    try {
      ended.await();
    } finally {
      ended.countDown();
      try {
        revoke(work);
      } finally {
        RepeatedTask.release(leadership::close);
      }
    }
    var thrown = failure;
    if (thrown != null) {
      throw new IllegalStateException("the leader has resigned after " + thrown, thrown);
    }
  }

  private void grant() {
    try {
      events.publishOnGranted(this, this, getRole());
      announced.countDown();
      candidate.onGranted(this);
    } catch (InterruptedException revoked) {
      ended.countDown();
    } finally {
      returned.countDown();
    }
  }

  /// After the end, a failure is the usual result of the interrupt.
  private void fail(Throwable thrown) {
    failure = isLeader() ? thrown : null;
    ended.countDown();
  }

  private void revoke(Thread work) throws InterruptedException {
    work.interrupt();
    try {
      // After a loss, another instance may lead at any moment. So it awaits only the first event.
      var _ = (leadership.held() ? returned : announced).await(GRACE_MILLIS, TimeUnit.MILLISECONDS);
    } finally {
      call(() -> candidate.onRevoked(this));
      call(() -> events.publishOnRevoked(this, this, getRole()));
    }
    work.join();
  }

  /// No failure of the application may end the campaigns, or let them go on beside `onGranted`.
  private void call(Runnable callback) {
    var _ =
        CompletableFuture.runAsync(callback, Runnable::run)
            .exceptionally(thrown -> {
              failure = thrown.getCause();
              return null;
            });
  }
}
