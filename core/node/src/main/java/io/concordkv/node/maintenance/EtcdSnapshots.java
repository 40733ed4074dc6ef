package io.concordkv.node.maintenance;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.KeyspaceExport;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.etcdfile.EtcdExport;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.storage.engine.lsm.LsmFootprint;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends the local state in the format of `etcdctl snapshot save`. The state is frozen, so writes
/// go on meanwhile. Any thread may call it.
public final class EtcdSnapshots implements ShardComponent {
  /// Each snapshot keeps old files and reads all data.
  private static final int MAX_OPEN = 4;

  private static final int STEP_BYTES = 1 << 20;

  /// The blobs of a step as they are read, encoded and sent.
  private static final int BUFFER_BYTES = 3 * STEP_BYTES;

  private final Env env;
  private final StateScans scans;
  private final ShardStateMachine shard;
  private final Replica replica;
  private final BooleanSupplier witness;
  private final SnapshotAdmission admission;
  private final Supplier<List<Declaration>> declarations;

  /// The number of open snapshots; at most [#MAX_OPEN].
  private int open;

  private boolean closed;

  EtcdSnapshots(
      StateScans scans,
      ShardStateMachine shard,
      Replica replica,
      BooleanSupplier witness,
      SnapshotAdmission admission,
      Supplier<List<Declaration>> declarations) {
    this.declarations = declarations;
    this.admission = admission;
    this.scans = scans;
    env = scans.env();
    this.shard = shard;
    this.replica = replica;
    this.witness = witness;
  }

  /// An open snapshot. Close it after the last blob, or earlier.
  public final class Stream {
    private final EtcdExport export;
    private final long bytes;
    private final long reservedBytes;

    /// Whether a worker is reading the next chunk.
    private boolean reading;

    /// Whether the stream has ended.
    private boolean ended;

    private Stream(EtcdExport export, long bytes, long reservedBytes) {
      this.reservedBytes = reservedBytes;
      this.export = export;
      this.bytes = bytes;
    }

    /// The size of all blobs but the last one, which is their SHA-256.
    public long bytes() {
      return bytes;
    }

    /// The data of the cluster that the snapshot lacks.
    public OmittedData omitted() {
      return export.omitted();
    }

    /// Reads the next blobs, about 1 MiB; none at the end. Call it again only after `then`. That or
    /// `failed` runs on the loop.
    public void next(Consumer<List<Bytes>> then, Consumer<ConcordException> failed) {
      env.loop()
          .post(() -> {
            if (closed || ended) {
              close();
              return;
            }
            reading = true;
            scans.run(
                () -> export.next(env.limit("etcd-file/export-bytes", STEP_BYTES, 2000)),
                blobs -> {
                  if (!wasClosed()) {
                    then.accept(blobs);
                  }
                },
                why -> {
                  if (!wasClosed()) {
                    failed.accept(why);
                  }
                });
          });
    }

    /// Ends a read. Returns whether the snapshot was closed during the read.
    private boolean wasClosed() {
      reading = false;
      if (ended) {
        release();
      }
      return ended;
    }

    public void close() {
      env.loop()
          .post(() -> {
            if (!ended) {
              ended = true;
              if (!reading) {
                release();
              }
            }
          });
    }

    private void release() {
      EtcdSnapshots.this.release(export, reservedBytes);
    }
  }

  private void release(EtcdExport export, long reservedBytes) {
    open--;
    export.close();
    env.memory().release(MemoryUse.ANSWERS, reservedBytes);
  }

  public void open(SnapshotScope scope, Reply<Stream> reply) {
    env.loop()
        .post(() -> {
          if (env.files().encrypts() && !scope.plaintext()) {
            reply.failed(
                SnapshotAdmission.failure(
                    "the member encrypts its data, but the file would be plaintext. Use"
                        + " `concord backup save --key-file` or `concord snapshot save NAME --at-member`,"
                        + " or accept that with `concord snapshot save FILE --plain`"));
          } else if (!refuses(reply)) {
            admission.admit(scope, reply, () -> freeze(reply));
          }
        });
  }

  private boolean refuses(Reply<?> reply) {
    var refusal = shard.readRefusal() == null ? refusal() : shard.readRefusal();
    if (refusal != null) {
      reply.failed(new ConcordException(refusal));
    }
    return refusal != null;
  }

  private void freeze(Reply<Stream> reply) {
    if (refuses(reply)) {
      return;
    }
    long guaranteed = env.memory().guaranteedBytes(MemoryUse.ANSWERS);
    // One snapshot always fits, so that a full member can be saved.
    long reserved = Math.min(memoryBytes(), guaranteed / 4 * 3);
    if (!env.memory().tryReserve(MemoryUse.ANSWERS, reserved)) {
      reply.failed(env.memory().refusal(MemoryUse.ANSWERS, reserved));
      return;
    }
    open++;
    var export =
        new EtcdExport(
            shard.store().export(),
            shard.notices().alarms(),
            shard.auth().copy(),
            shard.applied().last(),
            OmittedData.of(shard).with(declarations.get()),
            shard.tables().shadow().refusal() != null);
    scans.run(
        export::open,
        bytes -> reply.done(new Stream(export, bytes, reserved)),
        why -> {
          release(export, reserved);
          reply.failed(why);
        });
  }

  /// A snapshot holds the order of the versions, its buffers, and the present memtables.
  private long memoryBytes() {
    var engine = new LsmFootprint(shard.engine());
    long versions = shard.store().count(Span.prefix(Bytes.EMPTY));
    return versions * KeyspaceExport.VERSION_BYTES
        + BUFFER_BYTES
        + engine.activeBytes()
        + engine.frozenBytes();
  }

  private @Nullable ErrorCode refusal() {
    if (closed) {
      return ErrorCode.STOPPED;
    } else if (witness.getAsBoolean()) {
      return ErrorCode.NOT_SUPPORTED_FOR_WITNESS;
    } else if (replica.lacksState() || replica.renewing() || shard.store().reloading()) {
      return ErrorCode.UNHEALTHY;
    }
    return open >= MAX_OPEN ? ErrorCode.TOO_MANY_REQUESTS : null;
  }

  @Override
  public void stop() {
    closed = true;
  }
}
