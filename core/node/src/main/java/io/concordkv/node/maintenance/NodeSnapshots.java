package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.node.api.Reply;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.transfer.LsmCheckpoint;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Snapshots of this node's state for operators, in subdirectories of its data directory, one at a
/// time. They are [LsmCheckpoint]s, which share their files with the live state. They use disk
/// space only as that state changes. [io.concordkv.node.SnapshotRestoration] creates a cluster from
/// one.
public final class NodeSnapshots implements ShardComponent {
  private static final String SNAPSHOTS = "snapshots/";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

  /// A saved snapshot.
  ///
  /// @param index the last log entry that it contains
  /// @param tables the number of its files, and of those that its base lacks
  /// @param keyspaces the other keyspaces of the cluster, which it lacks
  public record Saved(
      String directory, long index, int tables, int newTables, List<String> keyspaces) {
    /// @deprecated use the canonical constructor
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public Saved(String directory, long index, int tables, int newTables) {
      this(directory, index, tables, newTables, List.of());
    }

    static Saved of(String directory, LsmCheckpoint checkpoint, List<String> keyspaces) {
      var tables = checkpoint.tables();
      long fresh = tables.stream().filter(LsmCheckpoint.Stored::here).count();
      return new Saved(directory, checkpoint.mark(), tables.size(), (int) fresh, keyspaces);
    }
  }

  private final Env env;
  private final String directory;
  private final LsmEngine engine;
  private final Runnable flush;
  private final Supplier<List<String>> omitted;
  private final Replica replica;
  private final BooleanSupplier witness;
  private @Nullable Consumer<ConcordException> underWay;
  private boolean closed;

  /// @param parent the directory of the shard in the data directory: empty, or with a final slash
  public NodeSnapshots(
      Env env, String parent, ShardStateMachine shard, Replica replica, BooleanSupplier witness) {
    this(
        env,
        parent,
        shard.engine(),
        shard::flush,
        () -> OmittedData.of(shard).keyspaces(),
        replica,
        witness);
  }

  /// Its snapshots do not name the keyspaces that they lack.
  ///
  /// @param flush requests that all applied entries are written to tables
  /// @deprecated use the constructor with the names of the other keyspaces
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public NodeSnapshots(
      Env env,
      String parent,
      LsmEngine engine,
      Runnable flush,
      Replica replica,
      BooleanSupplier witness) {
    this(env, parent, engine, flush, List::of, replica, witness);
  }

  private NodeSnapshots(
      Env env,
      String parent,
      LsmEngine engine,
      Runnable flush,
      Supplier<List<String>> omitted,
      Replica replica,
      BooleanSupplier witness) {
    this.env = env;
    directory = parent + SNAPSHOTS;
    this.engine = engine;
    this.flush = flush;
    this.omitted = omitted;
    this.replica = replica;
    this.witness = witness;
  }

  /// Saves everything that is applied by now as `name`. With a `base`, the name of an earlier one,
  /// it holds only the files that the base lacks. Any thread may call it.
  public void save(String name, String base, Reply<Saved> reply) {
    env.loop()
        .post(() -> {
          var refusal = refusal(name, base);
          if (refusal != null) {
            reply.failed(new ConcordException(refusal));
            return;
          }
          underWay = reply::failed;
          env.workers()
              .run(
                  Lane.BACKGROUND,
                  () -> look(name, base),
                  env.loop(),
                  found -> found.ifPresentOrElse(this::refuse, () -> write(name, base, reply)));
        });
  }

  private @Nullable ErrorCode refusal(String name, String base) {
    if (closed) {
      return ErrorCode.STOPPED;
    } else if (witness.getAsBoolean()) {
      return ErrorCode.NOT_SUPPORTED_FOR_WITNESS;
    } else if (replica.lacksState() || replica.renewing() || engine.mark() == 0) {
      // The last is a member that was added and has heard of nothing yet.
      return ErrorCode.UNHEALTHY;
    } else if (underWay != null) {
      return ErrorCode.TOO_MANY_REQUESTS;
    }
    boolean named = base.isEmpty() || NAME.matcher(base).matches();
    return named && NAME.matcher(name).matches() ? null : ErrorCode.SNAPSHOT_NAME;
  }

  /// What keeps it from being written. On a worker.
  private Optional<ConcordException> look(String name, String base) {
    var files = env.files();
    try {
      files.createDirectories(directory + name);
      if (!files.list(directory + name).isEmpty()) {
        return Optional.of(new ConcordException(ErrorCode.SNAPSHOT_EXISTS));
      }
      if (!base.isEmpty()) {
        LsmCheckpoint.read(files, directory + base);
      }
      return Optional.empty();
    } catch (CorruptionError unusable) {
      return Optional.of(new ConcordException(ErrorCode.SNAPSHOT_BASE));
    } catch (FileException failed) {
      return Optional.of(error(failed));
    }
  }

  /// The answer to a command that a file error stopped. The node goes on.
  private static ConcordException error(FileException failed) {
    if (failed.kind() == FileException.Kind.NO_SPACE) {
      return new ConcordException(ErrorCode.SNAPSHOT_NO_SPACE);
    }
    var code = ErrorCode.SNAPSHOT_FAILED;
    return new ConcordException(code, code.message() + ": " + failed.getMessage());
  }

  private void write(String name, String base, Reply<Saved> reply) {
    if (closed) {
      return;
    }
    engine.checkpoint(
        directory + name,
        base,
        checkpoint -> {
          if (!closed) {
            underWay = null;
            var keyspaces = omitted.get();
            reply.done(Saved.of(env.files().describe(directory + name), checkpoint, keyspaces));
          }
        },
        failed -> refuse(error(failed)));
    flush.run();
  }

  private void refuse(ConcordException why) {
    var waiting = underWay;
    underWay = null;
    if (waiting != null) {
      waiting.accept(why);
    }
  }

  @Override
  public void stop() {
    closed = true;
    refuse(new ConcordException(ErrorCode.STOPPED));
  }
}
