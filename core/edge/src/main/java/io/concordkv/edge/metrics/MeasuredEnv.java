package io.concordkv.edge.metrics;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.metrics.Measure;
import io.concordkv.base.wrapper.ForwardingEnv;

/// An environment that measures the disk, and keeps the events of the node for the metrics.
public final class MeasuredEnv implements ForwardingEnv {
  private final Env env;
  private final FileSystem files;
  private final MemberMetrics metrics;

  public MeasuredEnv(Env env, MemberMetrics metrics) {
    this.env = env;
    this.metrics = metrics;
    files = new MeasuredFiles(env.files(), env.clock(), metrics, env.fileBudget());
  }

  @Override
  public Env env() {
    return env;
  }

  @Override
  public FileSystem files() {
    return files;
  }

  @Override
  public void measure(Measure measure, String label, long value) {
    metrics.measure(measure, label, value);
  }
}
