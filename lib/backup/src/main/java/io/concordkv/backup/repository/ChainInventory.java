package io.concordkv.backup.repository;

import io.concordkv.backup.store.BackupException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Looks whether the target still has all objects of a backup. It reads one byte of some of them,
/// round-robin, and so finds emptied ones. Only a [ChainVerifier] checks their content.
///
/// It also looks whether a reader would find the last index. If not, the objects may still be
/// intact, so that is a [#doubt] and no failure.
public final class ChainInventory {
  /// A backup with more objects is listed less often, so that the cost of a look stays level.
  private static final int NAMES_PER_LOOK = 1000;

  private static final int PROBES_PER_LOOK = 8;

  /// The list of backups changes rarely, so only one of this many looks reads it.
  private static final int LOOKS_PER_BACKUP_LISTING = 16;

  private final Repository repository;
  private final String id;

  /// The number of objects with data of each run.
  private final TreeMap<String, Integer> counts = new TreeMap<>();

  // The last index and the last receipt that the backup is known to have.
  private IndexChain.Link last = IndexChain.Link.FIRST;

  /// The last receipt that was written, or null.
  private IndexChain.@Nullable Receipt receipt;

  /// The reason why the target may lack objects, or empty.
  private String doubt = "";

  /// Whether the last listing lacked the newest objects.
  private boolean lagging;

  /// The number of looks so far. Only some of them list the backups.
  private int looks;

  /// The number of looks to skip, which grows with the size of the listing.
  private int pausedLooks;

  /// The index of the data object that the next look reads.
  private int nextProbe;

  /// @param chain null for a new backup
  ChainInventory(Repository repository, String id, @Nullable IndexChain chain) {
    this.repository = repository;
    this.id = id;
    if (chain != null) {
      for (var link : chain.links().reversed()) {
        if (!counts.containsKey(link.run())) {
          add(link, repository.index(id, link));
        }
      }
      last = chain.links().getLast();
      chain.receipts().forEach(this::add);
      lagging = !chain.missingEnd().isEmpty();
    }
  }

  /// Reads what a complete backup consists of.
  public static ChainInventory of(Repository repository, String id) {
    return new ChainInventory(repository, id, unbroken(repository, id));
  }

  private static IndexChain unbroken(Repository repository, String id) {
    var chain = repository.chain(id);
    return chain.broken() ? chain.whole(id) : chain;
  }

  public String id() {
    return id;
  }

  String dataName(String run, int number) {
    return String.format(Locale.ROOT, "%s/data-%s-%09d", id, run, number);
  }

  void add(IndexChain.Link link, BackupIndex index) {
    last = link;
    if (!index.data().isEmpty()) {
      var name = index.data().getLast().name();
      counts.put(link.run(), Integer.parseInt(name.substring(name.lastIndexOf('-') + 1)) + 1);
    }
  }

  void add(IndexChain.Receipt written) {
    receipt = written;
  }

  /// The reason why a reader would not find the whole backup, as of the last look. It is empty if
  /// there is none.
  public String doubt() {
    return doubt;
  }

  /// Whether the last listing lacked the last index or the last receipt.
  boolean isLagging() {
    return lagging;
  }

  /// Fails if it finds that an object is missing or empty.
  public void look() {
    if (pausedLooks-- > 0) {
      return;
    }
    var names = repository.store.list(id);
    pausedLooks = names.size() / NAMES_PER_LOOK;
    var listed = IndexChain.of(names);
    boolean lagged = lagging;
    lagging = !listed.has(last) || (receipt != null && !listed.receipts().contains(receipt));
    boolean listsBackups = looks++ % LOOKS_PER_BACKUP_LISTING == 0 || !doubt.isEmpty();
    doubt = listed.broken() || lagging || lagged || !doubt.isEmpty() ? doubtOfReader() : "";
    if (doubt.isEmpty() && listsBackups && !repository.ids(Repository.COMPLETE).contains(id)) {
      doubt = NewestBackup.unlisted(id);
    }
    if (doubt.isEmpty()) {
      checkData(names);
    }
  }

  private String doubtOfReader() {
    var found = unbroken(repository, id);
    if (!found.missingEnd().isEmpty()) {
      return IndexChain.lacksEnd(id, found.missingEnd());
    } else if (!found.has(last)) {
      repository.require(last.name(id));
      return IndexChain.lacksEnd(id, ChainDiscovery.unlisted(last.name(id)));
    }
    return receipt != null && found.receipts().isEmpty()
        ? IndexChain.lacksEnd(id, ChainDiscovery.unlisted(receipt.name(id)))
        : "";
  }

  private void checkData(List<String> names) {
    var expected = new ArrayList<String>();
    counts.forEach((run, count) ->
        IntStream.range(0, count).forEach(number -> expected.add(dataName(run, number))));
    expected.stream()
        .filter(name -> Collections.binarySearch(names, name) < 0)
        .forEach(repository::require);
    for (int i = 0; i < Math.min(PROBES_PER_LOOK, expected.size()); i++) {
      probe(expected.get(nextProbe % expected.size()));
      nextProbe = (nextProbe + 1) % expected.size();
    }
  }

  private void probe(String name) {
    var first = repository.store.get(name, 0, 1);
    if (first == null) {
      throw BackupException.missing(name);
    } else if (first.isEmpty()) {
      throw BackupException.damaged(name, "it is empty");
    }
  }
}
