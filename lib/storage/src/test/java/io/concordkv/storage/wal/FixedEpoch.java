package io.concordkv.storage.wal;

import io.concordkv.base.env.Env;
import io.concordkv.base.wrapper.ForwardingEnv;
import java.util.random.RandomGenerator;

/// An environment in which all random numbers are equal, so that a test can compare exact bytes.
record FixedEpoch(Env env) implements ForwardingEnv {
  @Override
  public RandomGenerator random(String name) {
    return () -> 0x1122334455667788L;
  }

  @Override
  public byte[] entropy(int bytes) {
    return new byte[bytes];
  }

  @Override
  public boolean fault(String site) {
    return false;
  }
}
