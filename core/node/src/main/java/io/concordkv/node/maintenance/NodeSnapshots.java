package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Snapshots of this node's state for operators, in subdirectories of its data directory, one at a
/// time. They are [LsmCheckpoint]s, which share their files with the live state. They use disk
/// space only as that state changes. [io.concordkv.node.SnapshotRestoration] creates a cluster from
/// one.
public final class NodeSnapshots implements ShardComponent {
  private static final String SNAPSHOTS = "snapshots/";
  private static final String COMPLETE = "/COMPLETE";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

  /// A saved snapshot.
  ///
  /// @param index the last log entry that it contains
  /// @param tables the number of its files, and of those that its base lacks
  /// @param keyspaces the other keyspaces of the cluster, which it lacks
  public record Saved(
      String directory, long index, int tables, int newTables, List<String> keyspaces) {
    static Saved of(String directory, LsmCheckpoint checkpoint, List<String> keyspaces) {
      var tables = checkpoint.tables();
      long fresh = tables.stream().filter(LsmCheckpoint.Stored::here).count();
      return new Saved(directory, checkpoint.mark(), tables.size(), (int) fresh, keyspaces);
    }
  }

  private final Env env;
  private final String directory;
  private final LsmEngine engine;
  private final ShardStateMachine shard;
  private final SnapshotAdmission admission;
  private final Replica replica;
  private final BooleanSupplier witness;

  /// Fails the request of the running snapshot, or null if none runs.
  private @Nullable Consumer<ConcordException> underWay;

  private boolean closed;

  /// @param parent the directory of the shard in the data directory: empty, or with a final slash
  NodeSnapshots(
      Env env,
      String parent,
      ShardStateMachine shard,
      Replica replica,
      BooleanSupplier witness,
      SnapshotAdmission admission) {
    this.env = env;
    directory = parent + SNAPSHOTS;
    this.shard = shard;
    engine = shard.engine();
    this.replica = replica;
    this.witness = witness;
    this.admission = admission;
  }

  /// Whether the snapshot in `snapshot` is known to have every write that was acknowledged before
  /// its save. Its intents then belong to transactions that ended later.
  public static boolean isComplete(FileSystem files, String snapshot) {
    return files.exists(snapshot + COMPLETE);
  }

  /// Saves everything that is acknowledged by now as `name`. With a `base`, the name of an earlier
  /// one, it holds only the files that the base lacks. Any thread may call it.
  ///
  /// @param selected as in [SnapshotScope]
  public void save(String name, String base, boolean selected, Reply<Saved> reply) {
    env.loop()
        .post(() -> {
          if (!refuses(name, base, reply)) {
            admission.admit(
                new SnapshotScope(selected, false, false), reply, () -> start(name, base, reply));
          }
        });
  }

  private boolean refuses(String name, String base, Reply<?> reply) {
    var refusal = refusal(name, base);
    if (refusal != null) {
      reply.failed(new ConcordException(refusal));
    }
    return refusal != null;
  }

  private void start(String name, String base, Reply<Saved> reply) {
    if (refuses(name, base, reply)) {
      return;
    }
    underWay = reply::failed;
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> look(name, base),
            env.loop(),
            found -> found.ifPresentOrElse(this::refuse, () -> write(name, base, reply)));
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

  /// The response to a command that a file error stopped. The node goes on.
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
          var keyspaces = OmittedData.of(shard).keyspaces();
          var saved = Saved.of(env.files().describe(directory + name), checkpoint, keyspaces);
          if (keyspaces.isEmpty()) {
            finish(saved, reply);
          } else {
            env.workers()
                .run(
                    Lane.BACKGROUND,
                    () -> markComplete(name),
                    env.loop(),
                    _ -> finish(saved, reply));
          }
        },
        failed -> refuse(error(failed)));
    shard.flush();
  }

  /// Later transactions with other keyspaces may have intents at the flush point. The snapshot is
  /// whole without the marker, but its restore then asks about them. On a worker.
  private boolean markComplete(String name) {
    var files = env.files();
    try (var marker = files.open(directory + name + COMPLETE, FileSystem.Mode.CREATE)) {
      marker.sync();
      files.syncDirectory(directory + name);
      return true;
    } catch (FileException _) {
      return false;
    }
  }

  private void finish(Saved saved, Reply<Saved> reply) {
    if (!closed) {
      underWay = null;
      reply.done(saved);
    }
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
