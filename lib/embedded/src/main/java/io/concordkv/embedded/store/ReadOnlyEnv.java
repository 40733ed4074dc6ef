package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import io.concordkv.base.wrapper.ForwardingEnv;
import io.concordkv.embedded.files.DiscardingFileSystem;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The environment of a read-only store. Changes of files are discarded, and background work never
/// starts, so the engine keeps the replayed log in memory. The host must submit no commits.
public final class ReadOnlyEnv implements ForwardingEnv, Workers {
  private final Env env;
  private final FileSystem files;

  public ReadOnlyEnv(Env env) {
    this.env = env;
    files = new DiscardingFileSystem(env.files());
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
  public Workers workers() {
    return this;
  }

  @Override
  public <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {}
}
