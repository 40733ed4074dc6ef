package io.concordkv.storage.engine;

/// The log that receives every write before the engine. A write must be durable in the log before
/// it is durable in the engine (write-ahead logging; Mohan et al., ARIES, TODS 1992).
@FunctionalInterface
public interface WriteAhead {
  /// No log, or a log that is synced before each write to the engine.
  WriteAhead NONE = Runnable::run;

  /// Runs `then` on the loop, at once or later, when all earlier writes are durable in the log.
  void await(Runnable then);
}
