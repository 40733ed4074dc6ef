package io.concordkv.server.call;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.server.auth.AuthOptions;
import io.concordkv.server.auth.PasswordHasher;
import io.concordkv.server.wire.SlowCallRules;
import java.net.SocketAddress;
import java.util.function.Consumer;

/// The limits of this process, which the services of all keyspaces share.
///
/// @param unsentEvents events that clients have not read
/// @param passwords the threads that hash passwords
/// @param slowCalls logs slow calls
public record ProcessLimits(
    MemoryBudget budget,
    UnsentAnswers unsentEvents,
    PasswordHasher passwords,
    SlowCalls slowCalls) {
  /// With a budget of its own, for the whole heap.
  public static ProcessLimits of(
      AuthOptions auth, SlowCallRules slowCalls, Consumer<SocketAddress> disconnect) {
    return of(
        MemoryBudget.ofHeap(Runtime.getRuntime().maxMemory()),
        auth,
        slowCalls,
        CallObserver.NONE,
        disconnect);
  }

  /// @param disconnect closes the connection of a client that does not read its answers
  public static ProcessLimits of(
      MemoryBudget budget,
      AuthOptions auth,
      SlowCallRules slowCalls,
      CallObserver observer,
      Consumer<SocketAddress> disconnect) {
    return new ProcessLimits(
        budget,
        new UnsentAnswers(budget, System::nanoTime, disconnect),
        new PasswordHasher(auth.bcryptCost()),
        new SlowCalls(slowCalls, observer));
  }
}
