package io.concordkv.sim.engine;

/// Kinds of faults and operations that a seed may switch on.
public enum EngineFault {
  /// The process is killed, or the power is cut: at once or at a file operation.
  CRASHES,
  /// A sync, a read or a write fails.
  BAD_DISK,
  FULL_DISK,
  /// Bits flip, or a write goes to a wrong place or is lost.
  ROT,
  /// The engine is closed and opened again by the same process.
  RESTARTS,
  /// The full content is replaced in one step.
  REPLACEMENTS,
  /// Checkpoints are created and compared, and sometimes replace the engine's directory.
  COPIES,
  /// Fault sites inside the engine take rare code paths.
  BUGGIFY
}
