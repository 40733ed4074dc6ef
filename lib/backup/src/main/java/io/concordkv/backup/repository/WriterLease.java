package io.concordkv.backup.repository;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The right of one running schedule to write to a repository. Only the thread of the repository
/// may use it.
///
/// A copy of a cluster's disks has all of its ids. So the writer regularly stores a growing fencing
/// token, first in its cluster and then in the repository. A new leader of that cluster has the
/// token. A clone or a reverted cluster has an older one, and is refused.
public final class WriterLease {
  /// Tokens are at least the time in milliseconds. A lower count has never been a token.
  public static final long LEAST_TOKEN = 1L << 32;

  /// The time for the steps of a renewal.
  public static final long SLACK_MILLIS = 2000;

  private static final String NAME = "WRITER";

  /// A cluster that was restored from a repository cannot take it for this time after a renewal.
  private static final long FRESH_MILLIS = 30_000;

  /// The right to replace a writer with a newer token.
  public enum Takeover {
    NEVER,
    /// The writer of the first look, unless it renews its lease, or is a copy of this cluster whose
    /// schedule has not ended.
    IF_IDLE,
    /// Any writer, until the first renewal.
    ALWAYS
  }

  /// The result of a look at the repository.
  ///
  /// @param token the next one must be higher
  /// @param periodMillis the time in which another writer may renew its lease, or 0 if none will
  /// @param takesOver whether the last writer had a state that this cluster lacks
  public record Previous(long token, long periodMillis, boolean takesOver) {}

  /// @param periodMillis the time between two renewals, or 0 if the schedule has ended
  /// @param backup the id of the writer's newest backup, or empty if there is none
  record Holder(
      long token, long writer, long founding, long millis, long periodMillis, String backup) {}

  private final Repository repository;

  /// This process's random id, or 0 before its first renewal.
  private long writer;

  /// The highest token that does not show another writer.
  private long acceptedToken;

  /// The founding id of this cluster, or 0 if it is unknown.
  private long ownFounding;

  /// The condition under which another holder may be replaced. It applies only once.
  private Takeover takeover;

  /// The lease that this process has last stored, or null.
  private @Nullable Holder held;

  /// The stored bytes at the last read, which each write expects, or null if there was no object.
  private @Nullable Bytes seen;

  /// @param token the last one that the cluster has stored
  public WriterLease(Repository repository, long token, Takeover takeover) {
    this.repository = repository;
    this.takeover = takeover;
    acceptedToken = token;
  }

  /// Accepts a token that another leader of this cluster has stored.
  public void accept(long token) {
    acceptedToken = Math.max(acceptedToken, token);
  }

  /// Fails if another cluster has the lease.
  ///
  /// @param founding this cluster's founding id, or 0 if it is unknown
  public Previous look(long founding) {
    ownFounding = founding;
    var holder = check();
    boolean takesOver = holder != null && isForeign(holder);
    if (takeover == Takeover.IF_IDLE) {
      acceptedToken = Math.max(acceptedToken, holder == null ? 0 : holder.token);
      takeover = Takeover.NEVER;
    }
    return holder == null
        ? new Previous(0, 0, false)
        : new Previous(
            holder.token, takeover == Takeover.ALWAYS ? 0 : holder.periodMillis, takesOver);
  }

  /// Stores a token that the cluster has replicated. Returns false if a takeover needs a higher
  /// one, or if another writer was faster.
  public boolean renew(long token, long founding, long millis, long periodMillis, String backup) {
    var holder = check();
    if (holder != null && isForeign(holder) && holder.token >= token) {
      return false;
    }
    writer = writer == 0 ? repository.randomId() : writer;
    return store(new Holder(token, writer, founding, millis, periodMillis, backup));
  }

  /// Lets another schedule or cluster continue at once.
  public void release() {
    var last = readForUpdate();
    if (last != null && !isForeign(last) && (held == null || last.writer == writer)) {
      var _ =
          store(new Holder(last.token, last.writer, last.founding, last.millis, 0, last.backup));
    }
  }

  /// Fails unless this writer has the lease.
  void require() {
    var holder = check();
    // Without conditional writes, a late write with an older token can replace ours.
    if (held == null || ((holder == null || holder.writer != writer) && !store(held))) {
      throw new BackupException(
          BackupException.Kind.TARGET,
          "the schedule is not yet the writer of " + repository.location() + ". It tries again");
    }
  }

  /// Fails if another cluster has the lease.
  void requireNoOther() {
    var _ = check();
  }

  private @Nullable Holder check() {
    var holder = readForUpdate();
    if (holder != null && isForeign(holder) && !mayReplace(holder)) {
      throw BackupException.refused(
          "another copy of this cluster was the writer of %s at %s. So this cluster is a clone, or it has lost writes through older disks or an unsafe recovery.%s This schedule saves and prunes nothing. Give a clone another target. Otherwise restore the lost writes, or accept their loss, and run `concord backup schedule NAME --adopt`"
              .formatted(
                  repository.location(),
                  Instant.ofEpochMilli(holder.millis),
                  holder.backup.isEmpty()
                      ? ""
                      : " The backup " + holder.backup + " may have writes that it lacks."));
    }
    return holder;
  }

  private boolean mayReplace(Holder holder) {
    return switch (takeover) {
      case NEVER -> false;
      // Only a copy lacks a schedule that its own cluster has not ended.
      case IF_IDLE ->
          ownFounding == 0 || holder.founding != ownFounding || holder.periodMillis == 0;
      case ALWAYS -> true;
    };
  }

  private boolean isForeign(Holder holder) {
    return holder.writer != writer && holder.token > acceptedToken;
  }

  /// Returns false if the object has changed since the last read.
  private boolean store(Holder holder) {
    var out = new ByteWriter().varint(holder.token).u64(holder.writer).u64(holder.founding);
    out.varint(holder.millis).varint(holder.periodMillis).text(holder.backup);
    if (!repository.replace(NAME, seen, out.finish())) {
      return false;
    }
    held = holder;
    // From now on, an equal token is that of a clone.
    acceptedToken = Math.max(acceptedToken, holder.token - 1);
    takeover = Takeover.NEVER;
    return true;
  }

  /// Fails if a schedule of the cluster with this founding has just renewed its lease.
  static void requireEnded(Repository repository, long founding, long nowMillis) {
    var holder = read(repository);
    if (holder != null
        && holder.founding == founding
        && holder.periodMillis > 0
        && Math.abs(nowMillis - holder.millis) < FRESH_MILLIS) {
      throw BackupException.refused(
          "the cluster that owns %s was still writing to it at %s. Give a drill another directory or prefix. If that cluster is lost, try again in %d seconds, or take the repository over with --adopt"
              .formatted(
                  repository.location(), Instant.ofEpochMilli(holder.millis), FRESH_MILLIS / 1000));
    }
  }

  private @Nullable Holder readForUpdate() {
    seen = repository.store.get(NAME, 0, BlockSeal.MAX_BYTES);
    return decode(repository, seen);
  }

  /// Null if the object is missing or damaged. The next renewal replaces it.
  static @Nullable Holder read(Repository repository) {
    return decode(repository, repository.store.get(NAME, 0, BlockSeal.MAX_BYTES));
  }

  private static @Nullable Holder decode(Repository repository, @Nullable Bytes stored) {
    try {
      return stored == null
          ? null
          : repository.decode(
              NAME,
              stored,
              in ->
                  new Holder(in.varint(), in.u64(), in.u64(), in.varint(), in.varint(), in.text()));
    } catch (BackupException failed) {
      if (failed.kind() != BackupException.Kind.DAMAGED) {
        throw failed;
      }
      return null;
    }
  }
}
