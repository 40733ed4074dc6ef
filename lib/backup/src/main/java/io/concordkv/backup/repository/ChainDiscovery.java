package io.concordkv.backup.repository;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Finds the indexes of a backup without trusting its listing, which may be cut or delayed.
///
/// 1. The listing gives the runs. The later indexes of the last run have known names, so reads find
///    those that the listing lacks.
/// 2. Only a listing can show a later run. Receipts sort last, so a listing has reached the end if
///    its newest receipt still exists.
/// 3. A writer may stop before its first receipt. So a listing without receipts is incomplete only
///    if other objects prove it.
final class ChainDiscovery {
  private final Repository repository;
  private final String id;
  private final List<String> listed;
  private final TreeSet<String> names;

  /// The indexes that are known so far.
  private IndexChain chain;

  /// The last index that only a read has found, or empty if there is none.
  private String unlisted = "";

  private ChainDiscovery(Repository repository, String id) {
    this.repository = repository;
    this.id = id;
    listed = repository.store.list(id);
    names = new TreeSet<>(listed);
    chain = IndexChain.of(listed);
    if (chain.broken()) {
      // A listing may miss an object that is written meanwhile, and have a later one.
      repository.store.list(id).stream()
          .filter(name -> !name.startsWith(id + "/saved-"))
          .forEach(names::add);
      chain = IndexChain.of(List.copyOf(names));
    }
    followLastRun();
  }

  /// Returns the chain of a backup, with the sign of a [missing end][IndexChain#missingEnd].
  static IndexChain find(Repository repository, String id) {
    var first = new ChainDiscovery(repository, id);
    var sign = first.chain.broken() ? Optional.<String>empty() : first.signOfLaterObjects();
    if (sign.isEmpty()) {
      return first.chain;
    }
    // A running writer causes the same signs, but its next listing shows progress.
    var second = new ChainDiscovery(repository, id);
    boolean progress =
        second.chain.receipts().isEmpty()
            ? first.chain.receipts().isEmpty() && second.listed.contains(first.unlisted)
            : !second.chain.receipts().equals(first.chain.receipts());
    return progress ? second.chain : second.chain.withMissingEnd(sign.get());
  }

  /// Finds the end of the last run by exponential search.
  private void followLastRun() {
    var last = chain.links().getLast();
    int found = 0;
    int missing = 1;
    while (exists(successor(last, missing))) {
      found = missing;
      missing *= 2;
    }
    while (missing - found > 1) {
      int middle = (found + missing) >>> 1;
      if (exists(successor(last, middle))) {
        found = middle;
      } else {
        missing = middle;
      }
    }
    if (found > 0) {
      IntStream.rangeClosed(1, found).forEach(steps -> names.add(successor(last, steps)));
      unlisted = successor(last, found);
      chain = IndexChain.of(List.copyOf(names));
    }
  }

  private String successor(IndexChain.Link link, int steps) {
    return new IndexChain.Link(link.number() + steps, link.run(), link.run()).name(id);
  }

  private Optional<String> signOfLaterObjects() {
    if (!chain.receipts().isEmpty()) {
      return Optional.of(chain.receipts().getLast().name(id))
          .filter(receipt -> !exists(receipt))
          .map(receipt ->
              "the listing of the target is outdated, since a later receipt has replaced "
                  + receipt);
    }
    return Optional.of(unlisted)
        .filter(name -> !name.isEmpty())
        .or(() -> ifReadable(this::unlistedData))
        .map(ChainDiscovery::unlisted)
        .or(() -> ifReadable(this::lostReceipts));
  }

  static String unlisted(String object) {
    return "the listing of the target is cut or delayed, and lacks " + object;
  }

  private Optional<String> unlistedData() {
    return repository.first(id).data().reversed().stream()
        .limit(1)
        .map(BackupIndex.Data::name)
        .filter(name -> !names.contains(name) && exists(name))
        .findAny();
  }

  private Optional<String> lostReceipts() {
    var start = repository.first(id).evidence();
    // Receipts are as old as the evidence, which lists at least the default keyspace.
    if (start.keyspaces().isEmpty()) {
      return Optional.empty();
    }
    var holder = WriterLease.read(repository);
    boolean confirmed =
        repository.index(id, chain.links().getLast()).evidence().savedMillis() > start.savedMillis()
            || (holder != null && holder.backup().equals(id))
            || SaveRecords.after(repository, id).isPresent()
            || isRecorded();
    return confirmed
        ? Optional.of(
            "its receipts " + id + "/saved-* are lost, or the listing of the target is incomplete")
        : Optional.empty();
  }

  /// Whether the last `save` is this backup, or has recorded it. Only a finished one is recorded.
  private boolean isRecorded() {
    var last = SingleSaveCheck.recorded(repository);
    return last.equals(id)
        || (!last.isEmpty()
            && SaveRecords.after(repository, last)
                .filter(all -> all.ids().contains(id))
                .isPresent());
  }

  /// The reader of a damaged object reports it.
  private static Optional<String> ifReadable(Supplier<Optional<String>> read) {
    return BackupForks.ifReadable(read, Optional.empty());
  }

  private boolean exists(String name) {
    return repository.exists(name);
  }
}
