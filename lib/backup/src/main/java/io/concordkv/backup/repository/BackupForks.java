package io.concordkv.backup.repository;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.store.BackupException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The forks of a repository: branches that belong to two histories of a cluster.
///
/// A branch is a backup, or one path through its indexes. Its name is accepted wherever a reader
/// takes the id of a backup. A fork is *open* until a backup with `--adopt` follows it.
public final class BackupForks {
  /// The start of each description of a fork.
  public static final String HEADLINE = "the repository has a fork";

  private static final long OPEN = Long.MAX_VALUE;

  /// Each single backup after a fork is a branch of its own. A description names the newest ones.
  private static final int MAX_NAMED_BRANCHES = 10;

  private final List<Fork> forks = new ArrayList<>();

  /// The backups whose own branches diverge.
  private final List<String> divided = new ArrayList<>();

  /// All readable branches, in the [order][BackupOrder] of their backups.
  final List<BackupBranch> ordered = new ArrayList<>();

  /// The place of each backup in that order.
  private final TreeMap<String, Integer> ranks = new TreeMap<>();

  /// The backups that `--adopt` has started.
  private final List<BackupBranch> adoptions = new ArrayList<>();

  /// The adoptions, each with a branch whose last state it contains, although the times disagree.
  private final List<List<BackupBranch>> continuations = new ArrayList<>();

  /// @param commonMillis the last time for which both branches have the same state
  private record Fork(BackupBranch one, BackupBranch other, long commonMillis) {
    Stream<BackupBranch> branches() {
      return Stream.of(one, other);
    }

    boolean concerns(String backup) {
      return branches().anyMatch(each -> each.backup.equals(backup));
    }
  }

  BackupForks() {}

  /// Compares all backups. Damaged objects prove no fork; a [ChainVerifier] reports them.
  public static BackupForks of(Repository repository) {
    return ForkScan.inParts(repository).finish();
  }

  /// Adds the next backup.
  void add(String backup, List<BackupBranch> branches) {
    ranks.put(backup, ranks.size());
    ordered.addAll(branches);
    branches.stream().filter(each -> each.adopts).forEach(adoptions::add);
  }

  private int rank(String backup) {
    return requireNonNull(ranks.get(backup));
  }

  /// Records a fork if the branches of two backups diverge.
  ///
  /// @param near whether to compare them even without a common time
  void compareBackups(BackupBranch earlier, BackupBranch later, boolean near) {
    if (later.adopts
        && later.fromMillis() < earlier.endMillis()
        && ifReadable(() -> BranchComparison.takesOver(later, earlier), false)) {
      continuations.add(List.of(later, earlier));
    }
    if (!earlier.backup.equals(later.backup)
        && ifReadable(() -> diverge(earlier, later, near), false)) {
      forks.add(new Fork(earlier, later, later.fromMillis() - 1));
    }
  }

  /// Whether a backup is part of any fork.
  boolean concerns(String backup) {
    return forks.stream().anyMatch(fork -> fork.concerns(backup));
  }

  private boolean diverge(BackupBranch earlier, BackupBranch later, boolean near) {
    boolean adopted =
        adoptions.stream()
            .anyMatch(each ->
                (rank(each.backup) > rank(earlier.backup))
                    != (rank(each.backup) > rank(later.backup)));
    return (!adopted
            && (BranchComparison.haveOtherOwners(earlier, later)
                || (near && BranchComparison.breaksWith(earlier, later))))
        || BranchComparison.divergeBetween(earlier, later);
  }

  /// The forks among which a reader of `backup` would choose.
  ///
  /// @param backup an id or a branch, or empty for any backup
  static BackupForks choices(Repository repository, String backup) {
    return backup.isEmpty()
        ? of(repository)
        : backup.equals(Repository.backupOf(backup))
            ? within(repository, backup, repository.chain(backup))
            : new BackupForks();
  }

  static BackupForks within(Repository repository, String id, IndexChain chain) {
    var found = new BackupForks();
    if (!chain.otherEnds().isEmpty()) {
      var _ = ifReadable(() -> found.branchesOf(repository, id, chain), List.of());
    }
    return found;
  }

  /// The usual path of a backup, and the longest of those that diverge from it and each other.
  List<BackupBranch> branchesOf(Repository repository, String id, IndexChain chain) {
    var main = new BackupBranch(repository, id, chain);
    var branches = new ArrayList<>(List.of(main));
    for (var end : chain.otherEnds().reversed()) {
      ifReadable(
              () -> compare(branches, new BackupBranch(repository, id, chain.endingAt(end))),
              Optional.<Fork>empty())
          .ifPresent(fork -> {
            forks.add(fork);
            divided.add(id);
            branches.add(fork.other);
          });
    }
    return branches;
  }

  private static Optional<Fork> compare(List<BackupBranch> known, BackupBranch other) {
    if (!known.stream().allMatch(each -> BranchComparison.divergeWithin(each, other))) {
      return Optional.empty();
    }
    var main = known.getFirst();
    int shared = main.sharedWith(other);
    long unchanged = Math.min(main.unchangedMillis(shared), other.unchangedMillis(shared));
    return Optional.of(new Fork(main, other, Math.max(main.index(shared - 1).millis(), unchanged)));
  }

  static <T> T ifReadable(Supplier<T> read, T otherwise) {
    try {
      return read.get();
    } catch (BackupException failed) {
      if (failed.kind() == BackupException.Kind.TARGET) {
        throw failed;
      }
      return otherwise;
    }
  }

  /// The time from which an adoption has ended a fork, or [#OPEN].
  private long endMillis(Fork fork) {
    return adoptions.stream()
        .filter(each -> !fork.concerns(each.backup))
        .filter(each -> fork.branches().anyMatch(branch -> endsBefore(branch, each)))
        .mapToLong(each ->
            Math.max(each.fromMillis(), Math.min(fork.one.endMillis(), fork.other.endMillis())))
        .min()
        .orElse(OPEN);
  }

  private boolean endsBefore(BackupBranch branch, BackupBranch adoption) {
    return rank(branch.backup) < rank(adoption.backup)
        && (branch.endMillis() <= adoption.fromMillis()
            // The order has overruled their ids, so their times are not comparable.
            || branch.backup.compareTo(adoption.backup) > 0
            || continuations.contains(List.of(adoption, branch)));
  }

  private boolean isOpen(Fork fork) {
    return endMillis(fork) == OPEN;
  }

  /// Describes the open forks and the next step, or is empty if none is open.
  public Optional<String> problem() {
    return describe(this::isOpen)
        .map(text ->
            text
                + ". Pruning keeps them until the right cluster runs `concord backup schedule NAME --adopt` or `concord backup save --adopt`");
  }

  /// Describes the forks that an adoption has ended, or is empty if there is none.
  public Optional<String> history() {
    return describe(fork -> !isOpen(fork));
  }

  /// The names of the diverging branches of a backup, or else only its id.
  public List<String> branches(String backup) {
    return divided.contains(backup)
        ? names(forks.stream().flatMap(Fork::branches).filter(each -> each.backup.equals(backup)))
        : List.of(backup);
  }

  /// Whether a backup is part of an open fork, or has started after such a part.
  boolean keeps(String backup) {
    return forks.stream()
        .filter(this::isOpen)
        .flatMap(Fork::branches)
        .anyMatch(each -> rank(each.backup) <= rank(backup));
  }

  /// Fails if the state at a time depends on the branch.
  void requireOneState(long millis) {
    var text =
        describe(fork -> millis > fork.commonMillis && (isOpen(fork) || millis < endMillis(fork)));
    if (text.isPresent()) {
      throw BackupException.refused(
          text.get()
              + ". Choose an earlier --time, or one of them with --backup. `concord backup list` also shows later backups");
    }
  }

  private Optional<String> describe(Predicate<Fork> wanted) {
    var chosen = forks.stream().filter(wanted).toList();
    var all = chosen.stream().flatMap(Fork::branches).distinct().toList();
    int omitted = Math.max(0, all.size() - MAX_NAMED_BRANCHES);
    var branches =
        all.stream()
            .sorted(Comparator.comparingLong(BackupBranch::fromMillis))
            .skip(omitted)
            .map(each ->
                "--backup=%s (saved up to %s)"
                    .formatted(name(each), Instant.ofEpochMilli(each.endMillis())))
            .collect(
                Collectors.joining(", ", "", omitted > 0 ? ", and " + omitted + " earlier" : ""));
    return chosen.stream()
        .map(Fork::commonMillis)
        .min(Comparator.naturalOrder())
        .map(millis ->
            "%s: two clusters have saved different data after --time=%s (at the latest; single backups do not show when the clusters parted). The branches are %s"
                .formatted(HEADLINE, Instant.ofEpochMilli(millis), branches));
  }

  private List<String> names(Stream<BackupBranch> branches) {
    return branches.map(this::name).distinct().toList();
  }

  private String name(BackupBranch branch) {
    return divided.contains(branch.backup)
        ? branch.link(branch.size() - 1).branch(branch.backup)
        : branch.backup;
  }
}
