package io.concordkv.sim.crash;

/// A violated guarantee: lost durable data, a partial write, or a process that ended by itself.
public final class CrashFailure extends RuntimeException {
  CrashFailure(String what) {
    super(what);
  }
}
