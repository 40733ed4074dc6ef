package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.command.StoredNames;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The state of a keyspace that follows an etcd, or whose clients have come from one. Backups and
/// standbys omit this state. Their copy of a keyspace whose clients use etcd gets the state of
/// [#closeCopy].
public final class ShadowTable implements ReplicatedTable<ShadowCommand> {
  /// The row of the report. It can name keys of clients, so witnesses do not get it.
  public static final Bytes REPORT = ShardKeys.named("shadow/report").finish();

  private static final Bytes STATE = ShardKeys.named("shadow/state").finish();
  private static final int NO_BASE = -1;

  /// The report of a copy: the message `ShadowReport` with only the phase `STOPPING`.
  private static final Bytes REPORT_OF_COPY = Bytes.wrap(new byte[] {8, 6});

  /// The start of the report after a rollback: the phase `SWITCHED`, and `reversed`.
  private static final Bytes REPORT_OF_RETURN = Bytes.wrap(new byte[] {8, 5, 16, 1});

  /// The access that clients have.
  private ShadowMode mode = ShadowMode.OPEN;

  /// Whether the keyspace takes its users from etcd.
  private boolean copiesUsers;

  /// The number of the replicator's epoch, or 0 if no replicator owns the shadow.
  private long owner;

  /// The log index of the last update, or 0 if the keyspace has no shadow.
  private long version;

  /// The time of that update, by its sender's clock.
  private long updatedMillis;

  /// The log index of the last command that has replaced the keys or the users.
  private long epoch;

  /// The sub-revision of the next loaded version, or `NO_BASE` while no base is being loaded.
  private int nextSub = NO_BASE;

  /// The revision at which a replayed change has differed from etcd's, or 0.
  private long differsAt;

  /// The replicator's encoded report, which the node does not read.
  private Bytes report = Bytes.EMPTY;

  ShadowTable() {}

  public ShadowMode mode() {
    return mode;
  }

  /// Whether the users are those of etcd, while the keyspace follows it.
  public boolean copiesUsers() {
    return copiesUsers;
  }

  public long owner() {
    return owner;
  }

  /// The log index of the last update, or 0 if there is no shadow.
  public long version() {
    return version;
  }

  public long updatedMillis() {
    return updatedMillis;
  }

  /// The log index at which keys or users were last replaced, without events.
  public long epoch() {
    return epoch;
  }

  /// Whether a base has begun and not ended.
  public boolean loadsBase() {
    return nextSub != NO_BASE;
  }

  /// While a base is loaded: the least number of a further change in the current revision.
  public int nextSub() {
    return nextSub;
  }

  /// The first revision whose events differ from those in etcd, or 0 if none differs.
  public long differsAt() {
    return differsAt;
  }

  public Bytes report() {
    return report;
  }

  /// The error for writes, linearizable reads and renewals of leases, or null if they are served.
  public @Nullable ErrorCode refusal() {
    return switch (mode) {
      case OPEN -> null;
      case LOADING -> ErrorCode.SHADOW_LOADING;
      case FOLLOWING -> ErrorCode.KEYSPACE_IS_SHADOW;
      case CLOSED -> isCopy() ? ErrorCode.COPY_OF_SHADOW : ErrorCode.RETURNED_TO_ETCD;
    };
  }

  private boolean isCopy() {
    return report.equals(REPORT_OF_COPY);
  }

  /// The error for watches that have all events, because no further one follows. It is null if they
  /// continue. An unfinished rollback may be aborted, and its replicator needs a watch.
  public @Nullable ErrorCode watchRefusal() {
    return mode == ShadowMode.CLOSED && (isCopy() || report.startsWith(REPORT_OF_RETURN))
        ? refusal()
        : null;
  }

  /// The command that closes an open keyspace as the copy of a shadow.
  public ShadowCommand closeCopy(long nowMillis) {
    return new ShadowCommand.Update(
        0, version, 0, ShadowMode.CLOSED, false, nowMillis, REPORT_OF_COPY);
  }

  /// The error for a command of a client, or null if the shadow allows it. Root can still turn
  /// authentication off, which the replicator never does.
  public @Nullable ErrorCode refusal(Command command) {
    boolean refused =
        command instanceof Command.Change
            || (copiesUsers
                && command instanceof Command.Auth(var change)
                && !(change instanceof AuthChange.Login)
                && !(change instanceof AuthChange.Disable));
    return refused ? refusal() : null;
  }

  @Override
  public Class<ShadowCommand> commands() {
    return ShadowCommand.class;
  }

  @Override
  public void load(Engine engine) {
    forget();
    var row = engine.get(STATE);
    if (row != null) {
      var in = new ByteReader(row);
      mode = StoredNames.read(ShadowMode.values(), in);
      copiesUsers = in.flag();
      owner = in.u64();
      version = in.varint();
      updatedMillis = in.varint();
      epoch = in.varint();
      nextSub = in.u32();
      differsAt = in.varint();
      report = Objects.requireNonNullElse(engine.get(REPORT), Bytes.EMPTY).detached();
    }
  }

  /// Notes a command that the shard has accepted. The caller changes keys, leases and users.
  @Override
  public @Nullable ErrorCode apply(
      ShadowCommand command, Principal by, long index, WriteBatch batch) {
    switch (command) {
      case ShadowCommand.Update update when update.report().isEmpty() -> {
        reset(batch);
        return null;
      }
      case ShadowCommand.Update update -> {
        mode = update.mode();
        copiesUsers = update.copiesUsers();
        owner = update.owner();
        version = index;
        updatedMillis = update.millis();
        report = update.report().detached();
        batch.put(REPORT, report);
      }
      case ShadowCommand.Clear _ -> {
        epoch = index;
        nextSub = 0;
        differsAt = 0;
      }
      case ShadowCommand.Load load -> {
        epoch = index;
        if (load.endRevision() != 0) {
          nextSub = NO_BASE;
        } else if (!load.versions().isEmpty()) {
          nextSub = load.versions().getLast().sub() + 1;
        }
      }
      case ShadowCommand.SetUsers _ -> epoch = index;
      case ShadowCommand.Replay _, ShadowCommand.SetLeases _ -> {
        return null;
      }
    }
    save(batch);
    return null;
  }

  /// Stops the replay until the next base.
  public void differ(long revision, WriteBatch batch) {
    differsAt = revision;
    save(batch);
  }

  private void save(WriteBatch batch) {
    var out = new ByteWriter().text(mode.name()).flag(copiesUsers).u64(owner).varint(version);
    out.varint(updatedMillis).varint(epoch).u32(nextSub).varint(differsAt);
    batch.put(STATE, out.finish());
  }

  @Override
  public ClusterFeature feature() {
    return version == 0 ? ClusterFeature.BASE : ClusterFeature.SHADOWS;
  }

  @Override
  public void reset(WriteBatch batch) {
    if (version != 0) {
      batch.delete(STATE).delete(REPORT);
    }
    forget();
  }

  private void forget() {
    mode = ShadowMode.OPEN;
    copiesUsers = false;
    owner = 0;
    version = 0;
    updatedMillis = 0;
    epoch = 0;
    nextSub = NO_BASE;
    differsAt = 0;
    report = Bytes.EMPTY;
  }
}
