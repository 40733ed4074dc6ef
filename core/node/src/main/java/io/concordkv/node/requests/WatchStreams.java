package io.concordkv.node.requests;

import io.concordkv.base.env.Scheduler;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchHub;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.mvcc.watch.WatchStatus;
import io.concordkv.mvcc.watch.WatchStream;
import io.concordkv.node.api.WatchHandle;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The open watch streams of a node. Brings their calls from other threads to the loop.
public final class WatchStreams implements ShardComponent {
  private final Scheduler loop;
  private final WatchHub hub;
  private final Consumer<Runnable> beforeProgress;
  private final Set<Posted> open = new LinkedHashSet<>();
  private boolean closed;

  /// @param beforeProgress runs its argument when the hub may respond to a request for progress
  public WatchStreams(Scheduler loop, WatchHub hub, Consumer<Runnable> beforeProgress) {
    this.beforeProgress = beforeProgress;
    this.loop = loop;
    this.hub = hub;
  }

  /// @param follow as [RequestGuard#follow]. It is called once the stream has a watch
  public WatchHandle open(
      WatchSink sink,
      Function<Span, @Nullable String> refusal,
      Function<WatchHandle, @Nullable Runnable> follow) {
    var handle = new Posted(refusal, follow);
    loop.post(() -> handle.open(sink));
    return handle;
  }

  @Override
  public void stop() {
    closed = true;
    for (var handle : open) {
      if (handle.stream != null) {
        handle.stream.reportPositions();
      }
      handle.end();
    }
    open.clear();
  }

  /// Tells all streams their revision. Idle watches of a split shard continue from there, also if
  /// their last event is compacted.
  public void reportProgress() {
    open.forEach(Posted::progress);
  }

  private final class Posted implements WatchHandle {
    private final Function<Span, @Nullable String> refusal;
    private final Function<WatchHandle, @Nullable Runnable> follow;

    /// Stops the checks of the caller's access. It is null while none run.
    private @Nullable Runnable unfollow;

    /// The stream, or null before it has opened on the loop and after its end.
    private @Nullable WatchStream stream;

    Posted(
        Function<Span, @Nullable String> refusal,
        Function<WatchHandle, @Nullable Runnable> follow) {
      this.follow = follow;
      this.refusal = refusal;
    }

    void open(WatchSink sink) {
      if (!closed) {
        stream = hub.open(sink);
        open.add(this);
      }
    }

    void end() {
      if (unfollow != null) {
        unfollow.run();
      }
      if (stream != null) {
        stream.close();
        stream = null;
      }
    }

    private void post(Consumer<WatchStream> action) {
      loop.post(() -> {
        if (stream != null) {
          action.accept(stream);
        }
      });
    }

    @Override
    public void create(WatchRequest request) {
      post(stream -> {
        stream.create(request, refusal);
        if (unfollow == null && !list(Long.MIN_VALUE, 1).isEmpty()) {
          unfollow = follow.apply(this);
        }
      });
    }

    @Override
    public void cancel(long watchId) {
      post(stream -> stream.cancel(watchId));
    }

    @Override
    public List<WatchStatus> list(long fromId, int limit) {
      return stream == null ? List.of() : stream.list(fromId, limit);
    }

    @Override
    public boolean evict(long watchId, String reason) {
      return stream != null && stream.cancel(watchId, reason);
    }

    @Override
    public void after(Runnable task) {
      loop.post(task);
    }

    @Override
    public void progress() {
      post(stream -> beforeProgress.accept(stream::progress));
    }

    @Override
    public void reportPositions() {
      post(WatchStream::reportPositions);
    }

    @Override
    public void drained() {
      post(WatchStream::drained);
    }

    @Override
    public void close() {
      loop.post(() -> {
        end();
        open.remove(this);
      });
    }
  }
}
