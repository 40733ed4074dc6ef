package io.concordkv.base.env;

import java.util.random.RandomGenerator;

/// An environment that replaces some parts of another one. It does not pass on the budgets and the
/// measurements: they keep the defaults of [Env].
public interface ForwardingEnv extends Env {
  /// The source of all parts that are not replaced.
  Env env();

  @Override
  default Clock clock() {
    return env().clock();
  }

  @Override
  default Scheduler loop() {
    return env().loop();
  }

  @Override
  default Workers workers() {
    return env().workers();
  }

  @Override
  default FileSystem files() {
    return env().files();
  }

  @Override
  default RandomGenerator random(String name) {
    return env().random(name);
  }

  @Override
  default byte[] entropy(int bytes) {
    return env().entropy(bytes);
  }

  @Override
  default boolean fault(String site) {
    return env().fault(site);
  }

  @Override
  default int limit(String name, int normal, int small) {
    return env().limit(name, normal, small);
  }

  @Override
  default void reached(String mark) {
    env().reached(mark);
  }
}
