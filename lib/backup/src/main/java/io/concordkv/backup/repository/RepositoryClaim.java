package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Decides whether a cluster may write and prune a repository. Only the thread of the repository
/// may use it.
///
/// A repository belongs to one founding. It passes to another one with the same cluster id that was
/// restored from a backup of the owner, and to any other only by adoption. An empty cluster adopts
/// no backups of another one, because its schedule would prune them.
public final class RepositoryClaim {
  private final Repository repository;

  /// The repository's id, or 0 until it is known.
  private long id;

  /// Whether this claim has taken the repository.
  private boolean used;

  /// Whether the next take may replace another cluster as the owner.
  private boolean adopts;

  /// Whether the cluster has no data, so that it must not adopt a repository with backups.
  private final boolean sourceIsEmpty;

  /// Whether the backup of an adoption is still to come.
  private boolean adopting;

  /// The check of a single backup, or null for a schedule and for an adoption.
  private final @Nullable SingleSaveCheck saveCheck;

  /// The lease of a schedule, or null.
  private final @Nullable WriterLease lease;

  /// The wall clock. The claim fails while a schedule of the previous owner still runs.
  private final LongSupplier nowMillis;

  /// @param founding 0 for a repository that was stored by format 5 or earlier
  /// @param id the random id of the repository, or 0 if it has none yet
  private record Owner(long cluster, long founding, long id) {}

  private RepositoryClaim(
      Repository repository,
      LongSupplier nowMillis,
      @Nullable WriterLease lease,
      @Nullable SingleSaveCheck saveCheck,
      boolean adopts,
      boolean sourceIsEmpty) {
    this.repository = repository;
    this.nowMillis = nowMillis;
    this.lease = lease;
    this.saveCheck = saveCheck;
    this.adopts = adopts;
    this.sourceIsEmpty = sourceIsEmpty;
    adopting = adopts;
  }

  /// The claim of a schedule that has no backup in the repository yet. It creates a missing
  /// repository, and lets only the holder of `lease` write.
  ///
  /// @param adopts whether it takes the repository from another owner, once
  public static RepositoryClaim ofNewSchedule(
      Repository repository, LongSupplier nowMillis, WriterLease lease, boolean adopts) {
    return new RepositoryClaim(repository, nowMillis, lease, null, adopts, false);
  }

  /// The claim of a schedule that has used the repository before. It fails if the repository is
  /// gone, and lets only the holder of `lease` write.
  ///
  /// @param id the result of [#id] at its last use, or 0 if it is unknown
  public static RepositoryClaim ofResumedSchedule(
      Repository repository, LongSupplier nowMillis, WriterLease lease, long id) {
    var claim = ofNewSchedule(repository, nowMillis, lease, false);
    claim.id = id;
    claim.used = true;
    return claim;
  }

  /// The claim of a single backup. It creates a missing repository. Unless it adopts the
  /// repository, `check` refuses a clone, and a cluster that has lost writes.
  ///
  /// @param sourceIsEmpty whether the cluster has no key and no second keyspace
  public static RepositoryClaim ofSingleBackup(
      Repository repository,
      LongSupplier nowMillis,
      SingleSaveCheck check,
      boolean adopts,
      boolean sourceIsEmpty) {
    return new RepositoryClaim(
        repository, nowMillis, null, adopts ? null : check, adopts, sourceIsEmpty);
  }

  /// A claim that checks only the owner, and so does not notice a clone. It serves for a [#check]
  /// before a schedule starts.
  ///
  /// @param sourceIsEmpty whether the cluster has no key and no second keyspace
  public static RepositoryClaim unfenced(
      Repository repository, LongSupplier nowMillis, boolean adopts, boolean sourceIsEmpty) {
    return new RepositoryClaim(repository, nowMillis, null, null, adopts, sourceIsEmpty);
  }

  boolean isAdopting() {
    return adopting;
  }

  void endAdoption() {
    adopting = false;
  }

  /// Fails if the first cut of a single backup lacks writes of the newest backup.
  void requireNoLoss(ShardPositions cut) {
    if (saveCheck != null) {
      saveCheck.requireNoLoss(repository, cut);
    }
  }

  Repository repository() {
    return repository;
  }

  /// The id of the repository, after [#take].
  public long id() {
    return id;
  }

  /// Makes the cluster the owner, or fails.
  public void take(long cluster, SourceIdentity source) {
    var header = header(repository);
    var owner = check(header, cluster, source);
    requireLease();
    if (saveCheck != null && !used) {
      saveCheck.begin(repository, source.ids());
    }
    long next = owner == null || owner.id == 0 ? repository.randomId() : owner.id;
    var wanted = new Owner(cluster, source.ids().founding(), next);
    if (!wanted.equals(header)) {
      var _ =
          repository.write(
              Repository.HEADER,
              new ByteWriter().u64(cluster).u64(wanted.founding).u64(next).finish());
    }
    id = next;
    used = true;
    adopts = false;
  }

  /// Fails if the repository belongs to another cluster, or to another copy of this one. Writes
  /// nothing.
  public void check(long cluster, SourceIdentity source) {
    var _ = check(header(repository), cluster, source);
    if (lease != null) {
      lease.requireNoOther();
    }
  }

  /// Fails as [#take] does.
  void requireWriter(long cluster, SourceIdentity source) {
    var _ = check(header(repository), cluster, source);
    requireLease();
  }

  private void requireLease() {
    if (lease != null) {
      lease.require();
    }
  }

  private @Nullable Owner check(@Nullable Owner header, long cluster, SourceIdentity source) {
    var owner = present(header);
    if (owner == null) {
      return null;
    } else if (adopts) {
      if (sourceIsEmpty && hasForeignBackups(owner, cluster, source)) {
        throw BackupException.refused(
            "this cluster is empty, and %s has the backups of another one, which would be pruned after --adopt. Run `concord backup restore` first, or use another directory or prefix"
                .formatted(repository.location()));
      }
    } else if (owner.cluster != cluster) {
      throw BackupException.refused(
          "%s has the backups of the cluster %x, but this is the cluster %x. Use another directory or prefix, or take it over with --adopt"
              .formatted(repository.location(), owner.cluster, cluster));
    } else if (owner.founding != source.ids().founding() && !succeeds(owner, source)) {
      throw BackupException.refused(
          repository.location()
              + " has the backups of another cluster with the same settings, such as a lost predecessor."
              + " Restore them first, or use another directory or prefix."
              + " --adopt takes the repository over, and pruning then deletes those backups");
    } else if (owner.founding != source.ids().founding() && owner.founding != 0) {
      WriterLease.requireEnded(repository, owner.founding, nowMillis.getAsLong());
    }
    return owner;
  }

  private boolean hasForeignBackups(Owner owner, long cluster, SourceIdentity source) {
    return (owner.cluster != cluster || owner.founding != source.ids().founding())
        && !repository.ids(Repository.COMPLETE).isEmpty()
        && !succeeds(owner, source);
  }

  private boolean succeeds(Owner owner, SourceIdentity source) {
    return (owner.founding == 0 && source.ids().upgraded())
        || repository.ids(Repository.COMPLETE).stream()
            .filter(source.backups()::contains)
            .anyMatch(backup -> ownerOf(backup).founding == owner.founding);
  }

  /// Fails if the repository is gone or replaced.
  void requirePresent() {
    var _ = present(header(repository));
  }

  /// The newest backup stands for a lost header.
  private @Nullable Owner present(@Nullable Owner header) {
    var backups = header == null ? repository.ids(Repository.COMPLETE) : List.<String>of();
    var owner = backups.isEmpty() ? header : ownerOf(BackupOrder.of(repository).ids().getLast());
    if (owner == null ? used : id != 0 && owner.id != id) {
      throw new BackupException(
          BackupException.Kind.TARGET,
          "the repository at %s is %s. Mount it again. If it is lost, continue with `concord backup schedule NAME --adopt`"
              .formatted(repository.location(), owner == null ? "gone" : "not the same as before"));
    }
    return owner;
  }

  private Owner ownerOf(String backup) {
    var first = repository.first(backup);
    return new Owner(
        first.catalogs().getLast().clusterId(), first.evidence().source().ids().founding(), id);
  }

  /// The founding id of the owner, or 0 if it is unknown.
  static long founding(Repository repository) {
    return BackupForks.ifReadable(
        () -> Optional.ofNullable(header(repository)).map(Owner::founding).orElse(0L), 0L);
  }

  private static @Nullable Owner header(Repository repository) {
    var stored = repository.store.get(Repository.HEADER, 0, BlockSeal.MAX_BYTES);
    return stored == null
        ? null
        : repository.decode(
            Repository.HEADER,
            stored,
            in ->
                in.remaining() == Long.BYTES
                    ? new Owner(in.u64(), 0, 0)
                    : new Owner(in.u64(), in.u64(), in.u64()));
  }
}
