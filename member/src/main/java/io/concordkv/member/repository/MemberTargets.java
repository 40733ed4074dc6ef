package io.concordkv.member.repository;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import io.concordkv.base.real.RealEnv;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// The backup targets of a running member. Each has a thread of its own, so a silent target delays
/// nothing else. A target is opened at its first use, so it never keeps a member from starting.
public final class MemberTargets implements AutoCloseable {
  private final Map<String, RepositoryWorker> workers = new TreeMap<>();
  private final List<Target> opened = new ArrayList<>();

  /// @param fatal gets the failures that are no problem of a target
  public MemberTargets(
      Env env,
      Map<String, TargetUrl> urls,
      @Nullable EncryptionKeys keys,
      Consumer<Throwable> fatal) {
    urls.forEach((name, url) -> {
      var target = new Target(name, url, fatal);
      opened.add(target);
      workers.put(
          name,
          new RepositoryWorker(env, target, new Repository(target, keys, RealEnv::randomBytes)));
    });
  }

  public Map<String, RepositoryWorker> workers() {
    return workers;
  }

  /// Does not wait for a running upload.
  @Override
  public void close() {
    opened.forEach(Target::close);
  }

  private static final class Target implements ObjectStore, Workers {
    private final TargetUrl url;
    private final Consumer<Throwable> fatal;
    private final ThreadPoolExecutor thread;
    private volatile @Nullable ObjectStore store;

    Target(String name, TargetUrl url, Consumer<Throwable> fatal) {
      this.url = url;
      this.fatal = fatal;
      var factory = Thread.ofPlatform().daemon().name("backup-" + name).factory();
      thread =
          new ThreadPoolExecutor(
              1,
              1,
              0,
              TimeUnit.SECONDS,
              new LinkedBlockingQueue<>(),
              factory,
              new ThreadPoolExecutor.DiscardPolicy());
    }

    @Override
    public <T> void run(Workers.Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
      thread.execute(() -> {
        try {
          var result = work.get();
          home.post(() -> then.accept(result));
        } catch (RuntimeException | Error escaped) {
          if (!thread.isShutdown()) {
            fatal.accept(escaped);
          }
        }
      });
    }

    private synchronized ObjectStore store() {
      var open = store;
      if (open == null) {
        open =
            url.open(
                System.getenv(),
                text -> LoggerFactory.getLogger(MemberTargets.class).warn("{}", text));
        store = open;
      }
      return open;
    }

    @Override
    public void put(String name, Bytes content) {
      store().put(name, content);
    }

    @Override
    public boolean replace(String name, @Nullable Bytes expected, Bytes content) {
      return store().replace(name, expected, content);
    }

    @Override
    public @Nullable Bytes get(String name, long offset, int length) {
      return store().get(name, offset, length);
    }

    @Override
    public List<String> list(String folder) {
      return store().list(folder);
    }

    @Override
    public void delete(String name) {
      store().delete(name);
    }

    @Override
    public String delay() {
      var open = store;
      return open == null ? "" : open.delay();
    }

    @Override
    public String location() {
      return url.location();
    }

    @Override
    public void close() {
      var open = store;
      if (open != null) {
        thread.execute(open::close);
      }
      thread.shutdown();
    }
  }
}
