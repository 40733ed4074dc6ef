package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Clock;
import java.util.List;
import java.util.Optional;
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
  private boolean sourceIsEmpty;

  /// Whether the backup of an adoption is still to come.
  private boolean adopting;

  /// The check of a single backup, or null for a schedule and for an adoption.
  private @Nullable SingleSaveCheck saveCheck;

  /// The lease of a schedule, or null.
  private @Nullable WriterLease lease;

  private @Nullable Clock clock;

  /// @param founding 0 for a repository that was stored by format 5 or earlier
  /// @param id random for each repository; 0: none yet
  private record Owner(long cluster, long founding, long id) {}

  private RepositoryClaim(Repository repository, long id, boolean used, boolean adopts) {
    this.repository = repository;
    this.id = id;
    this.used = used;
    this.adopts = adopts;
    adopting = adopts;
  }

  /// A claim that creates a missing repository.
  ///
  /// @param adopts whether it takes the repository from another owner, once
  public static RepositoryClaim first(Repository repository, boolean adopts) {
    return new RepositoryClaim(repository, 0, false, adopts);
  }

  /// A claim that fails if the repository is gone.
  ///
  /// @param id the result of [#id] at its last use; 0: unknown
  public static RepositoryClaim again(Repository repository, long id) {
    return new RepositoryClaim(repository, id, true, false);
  }

  /// Lets only the holder of `lease` write. Call it before the first use.
  public RepositoryClaim fencedBy(WriterLease lease) {
    this.lease = lease;
    return this;
  }

  /// Lets the claim fail while a schedule of the previous owner runs. Call it before the first use.
  public RepositoryClaim timedBy(Clock clock) {
    this.clock = clock;
    return this;
  }

  /// Refuses a single backup of a clone, or of a cluster that has lost writes. Call it before the
  /// first use.
  public RepositoryClaim checkedBy(SingleSaveCheck check) {
    saveCheck = adopts ? null : check;
    return this;
  }

  /// Sets whether the cluster has no key and no second keyspace. Call it before the first use.
  public RepositoryClaim byEmptyCluster(boolean empty) {
    sourceIsEmpty = empty;
    return this;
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
    var header = header();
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
    var _ = check(header(), cluster, source);
    if (lease != null) {
      lease.requireNoOther();
    }
  }

  /// Fails as [#take] does.
  void requireWriter(long cluster, SourceIdentity source) {
    var _ = check(header(), cluster, source);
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
    } else if (owner.founding != source.ids().founding() && owner.founding != 0 && clock != null) {
      WriterLease.requireEnded(repository, owner.founding, clock.wall().toEpochMilli());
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
    var _ = present(header());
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

  /// The founding id of the owner; 0: unknown.
  static long founding(Repository repository) {
    return BackupForks.ifReadable(
        () ->
            Optional.ofNullable(first(repository, false).header()).map(Owner::founding).orElse(0L),
        0L);
  }

  private @Nullable Owner header() {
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
