package io.concordkv.backup.repository;

import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.codec.ByteReader;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Finds data objects whose index is lost.
///
/// An interrupted upload leaves objects without an index, too. But only a commit ends an object
/// before it is full, and a run writes its next object only after the index of that commit. So a
/// short object with a successor proves an index.
final class UnindexedData {
  private static final Pattern NAME = Pattern.compile("[^/]+/data-(\\w+)-\\d{9}");

  /// Limit of the objects that are read for each run.
  private static final int MAX_READS = 4;

  private UnindexedData() {}

  /// Describes the objects of the last run, or of a run without indexes, that prove a lost index.
  ///
  /// @param indexed whether an index of the chain lists an object
  static Optional<String> find(
      Repository repository, String id, IndexChain chain, Predicate<String> indexed) {
    return chain.names().stream()
        .filter(NAME.asMatchPredicate().and(indexed.negate()))
        .collect(Collectors.groupingBy(UnindexedData::runOf, TreeMap::new, Collectors.toList()))
        .entrySet()
        .stream()
        .filter(run -> isOpenEnded(chain, run.getKey()))
        .filter(
            run -> hasCommit(repository, run.getValue()) || isPartialCopy(repository, id, chain))
        // A listing may miss an index that is written meanwhile.
        .filter(
            run -> repository.chain(id).indexesOf(run.getKey()) == chain.indexesOf(run.getKey()))
        .map(run ->
            "no index in the listing of the target has the later objects %s to %s"
                .formatted(run.getValue().getFirst(), run.getValue().getLast()))
        .findFirst();
  }

  private static String runOf(String name) {
    return NAME.matcher(name).replaceFirst("$1");
  }

  private static boolean isOpenEnded(IndexChain chain, String run) {
    return run.equals(chain.links().getLast().run()) || chain.indexesOf(run) == 0;
  }

  /// A schedule that is interrupted before its first receipt still leaves its lease.
  private static boolean isPartialCopy(Repository repository, String id, IndexChain chain) {
    return chain.receipts().isEmpty()
        && repository.first(id).evidence().continuous()
        && WriterLease.read(repository) == null;
  }

  private static boolean hasCommit(Repository repository, List<String> names) {
    return names.stream()
        .limit(Math.min(MAX_READS, names.size() - 1))
        .anyMatch(name -> BackupForks.ifReadable(() -> isShort(repository, name), false));
  }

  private static boolean isShort(Repository repository, String name) {
    var stored = repository.store.get(name, 0, BlockSeal.MAX_BYTES);
    return stored != null
        && repository.decode(name, stored, ByteReader::remaining) < repository.leastObjectBytes;
  }
}
