package io.concordkv.edge.call;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.auth.PasswordHasher;
import io.concordkv.edge.clients.OpenClients;
import io.concordkv.edge.clients.OpenWatches;
import io.concordkv.edge.trace.CallTracer;
import io.concordkv.edge.wire.SlowCallRules;

/// The limits of this process, which the services of all keyspaces share.
///
/// @param unsentEvents events that clients have not read
/// @param passwords the threads that hash passwords
/// @param slowCalls logs slow calls
/// @param watches lists the watch streams for operators
public record ProcessLimits(
    MemoryBudget budget,
    UnsentAnswers unsentEvents,
    PasswordHasher passwords,
    SlowCalls slowCalls,
    OpenWatches watches) {
  public static ProcessLimits of(
      MemoryBudget budget,
      AuthOptions auth,
      SlowCallRules slowCalls,
      CallObserver observer,
      CallTracer tracer,
      OpenClients clients) {
    return new ProcessLimits(
        budget,
        new UnsentAnswers(budget, System::nanoTime, clients.connections()::close),
        new PasswordHasher(auth.bcryptCost()),
        new SlowCalls(slowCalls, observer, tracer),
        clients.watches());
  }
}
