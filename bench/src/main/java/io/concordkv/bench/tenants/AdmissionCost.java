package io.concordkv.bench.tenants;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.real.RealEnv;
import io.concordkv.bench.BenchCluster;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.store.RequestFootprint;
import io.concordkv.node.admission.AdmissionQueue;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// The time that a put spends in the admission of a node without overload. A server has no switch
/// for its admission, so this process runs the same classes alone.
final class AdmissionCost {
  private static final int CALLS = 5_000_000;
  private static final int ROUNDS = 5;

  private AdmissionCost() {}

  /// The fastest round counts, since the compiler and other processes only add time.
  static double nanosPerCall() {
    var result = new CompletableFuture<Double>();
    try (var env =
        RealEnv.open(BenchCluster.directory("admission"), "bench", result::completeExceptionally)) {
      env.loop()
          .post(() -> {
            var admission = new FairAdmission(env, NodeConfig.DEFAULT);
            var queues = List.of(admission.open(2, () -> false), admission.open(3, () -> false));
            double fastest = Double.MAX_VALUE;
            for (int round = 0; round < ROUNDS; round++) {
              fastest = Math.min(fastest, round(queues));
            }
            result.complete(fastest);
          });
      return result.join();
    }
  }

  private static double round(List<AdmissionQueue> queues) {
    var put = new Operation.Put(Bytes.of("key"), Bytes.of("value"), 0, false, false, false);
    var answered = new AtomicLong();
    var reply = Reply.<Boolean>from(_ -> answered.setPlain(answered.getPlain() + 1), _ -> {});
    long from = System.nanoTime();
    for (int i = 0; i < CALLS; i++) {
      queues
          .get(i % queues.size())
          .admit(CallCost.ofWrite(put, RequestFootprint.NONE, 0), reply, step -> step.done(true));
    }
    Check.that(answered.get() == CALLS, "all calls pass at once");
    return (double) (System.nanoTime() - from) / CALLS;
  }
}
