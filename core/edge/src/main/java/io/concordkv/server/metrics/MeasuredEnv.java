package io.concordkv.server.metrics;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Measure;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import java.util.random.RandomGenerator;

/// An environment that measures the disk, and keeps the events of the node for the metrics.
public final class MeasuredEnv implements Env {
  private final Env env;
  private final FileSystem files;
  private final MemberMetrics metrics;

  public MeasuredEnv(Env env, MemberMetrics metrics) {
    this.env = env;
    this.metrics = metrics;
    files = new MeasuredFiles(env.files(), env.clock(), metrics, env.fileBudget());
  }

  @Override
  public Clock clock() {
    return env.clock();
  }

  @Override
  public Scheduler loop() {
    return env.loop();
  }

  @Override
  public Workers workers() {
    return env.workers();
  }

  @Override
  public FileSystem files() {
    return files;
  }

  @Override
  public FileBudget fileBudget() {
    return env.fileBudget();
  }

  @Override
  public MemoryBudget memory() {
    return env.memory();
  }

  @Override
  public RandomGenerator random(String name) {
    return env.random(name);
  }

  @Override
  public byte[] entropy(int bytes) {
    return env.entropy(bytes);
  }

  @Override
  public boolean fault(String site) {
    return env.fault(site);
  }

  @Override
  public void measure(Measure measure, String label, long value) {
    metrics.measure(measure, label, value);
  }

  @Override
  public void reached(String mark) {
    env.reached(mark);
  }
}
