package io.concordkv.node.admission;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Clients and a member with a fixed capacity around the real admission control, in virtual time.
/// The member executes started calls first in, first out, also after their deadlines.
final class LoadModel {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1000 * MILLI;
  static final int ROWS_PER_SECOND = 4000;
  static final int KEYSPACE = 2;

  final FairAdmission admission;
  final AdmissionQueue queue;
  private final Simulation simulation;
  private final SimEnv env;
  private final SplittableRandom random;
  private final long commitNanos;
  private long freeNanos;

  LoadModel(long seed) {
    simulation = new Simulation(seed).withoutFaultSites();
    env = simulation.env("n");
    random = new SplittableRandom(seed);
    commitNanos = random.nextLong(10 * MILLI, 30 * MILLI);
    admission = new FairAdmission(env, NodeConfig.DEFAULT);
    queue = open(KEYSPACE);
  }

  AdmissionQueue open(int keyspace) {
    return admission.open(keyspace, () -> freeNanos > now());
  }

  long now() {
    return simulation.nanos();
  }

  void run(int seconds) {
    simulation.runFor(Duration.ofSeconds(seconds));
  }

  private void schedule(long nanos, Runnable task) {
    var _ = env.loop().after(Duration.ofNanos(nanos), task);
  }

  /// Sends calls at a fixed rate with jitter, whatever the responses are. The result fills as time
  /// passes.
  List<Call> openLoop(int perSecond, int seconds, Supplier<Call> next) {
    var calls = new ArrayList<Call>();
    long gap = SECOND / perSecond;
    for (int i = 0; i < perSecond * seconds; i++) {
      schedule(i * gap + random.nextLong(gap), () -> calls.add(next.get().send()));
    }
    return calls;
  }

  /// Sends the next call after each response.
  void closedLoop(List<Call> calls, Supplier<Call> next) {
    var call = next.get();
    call.then = () -> schedule(MILLI, () -> closedLoop(calls, next));
    calls.add(call.send());
  }

  /// @param timeoutMillis the time limit of a call, or 0 if it has none
  Call call(long connection, int rows, long timeoutMillis) {
    return new Call(connection, rows, timeoutMillis);
  }

  final class Call extends Caller implements Reply<Boolean> {
    final long sentNanos = now();
    long endNanos;
    boolean applied;
    boolean acknowledged;
    @Nullable ConcordException failure;
    private final long connection;
    private final int rows;
    private final long timeoutMillis;
    private List<AdmissionQueue> steps = List.of(queue);
    private Runnable then = () -> {};
    private boolean admitted;
    private boolean tellsDeadline = true;

    private Call(long connection, int rows, long timeoutMillis) {
      this.connection = connection;
      this.rows = rows;
      this.timeoutMillis = timeoutMillis;
    }

    /// Makes one request to each of `queues`, one after the other.
    Call to(AdmissionQueue... queues) {
      steps = List.of(queues);
      return this;
    }

    /// Closes the connection at the timeout without announcing it, as HTTP clients do.
    Call withHiddenDeadline() {
      tellsDeadline = false;
      return this;
    }

    private Call send() {
      steps.getFirst().admit(CallCost.of(CallCost.Kind.WRITE, rows, 0), this, this::execute);
      return this;
    }

    private void execute(Reply<Boolean> reply) {
      applied = true;
      freeNanos = Math.max(freeNanos, now()) + rows * SECOND / ROWS_PER_SECOND;
      schedule(freeNanos - now() + commitNanos, () -> reply.done(true));
    }

    long millis() {
      return (endNanos - sentNanos) / MILLI;
    }

    @Override
    public long connection() {
      return connection;
    }

    @Override
    public long remainingNanos() {
      return tellsDeadline ? leftNanos() : Long.MAX_VALUE;
    }

    @Override
    public void whenCancelled(Runnable task) {
      if (!tellsDeadline) {
        schedule(leftNanos(), task);
      }
    }

    private long leftNanos() {
      return timeoutMillis == 0 ? Long.MAX_VALUE : sentNanos + timeoutMillis * MILLI - now();
    }

    @Override
    public void markBegun() {
      admitted = true;
    }

    @Override
    public boolean hasBegun() {
      return admitted;
    }

    @Override
    public Caller caller() {
      return this;
    }

    @Override
    public boolean cancelled() {
      return leftNanos() <= 0;
    }

    @Override
    public void done(Boolean answer) {
      steps = steps.subList(1, steps.size());
      if (steps.isEmpty()) {
        acknowledged = !cancelled();
        endNanos = now();
        then.run();
      } else {
        send();
      }
    }

    @Override
    public void failed(ConcordException error) {
      failure = error;
      endNanos = now();
      then.run();
    }
  }
}
