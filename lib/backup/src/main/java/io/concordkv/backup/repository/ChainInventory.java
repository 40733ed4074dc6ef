package io.concordkv.backup.repository;

import io.concordkv.backup.store.BackupException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Looks whether the target still has all objects of a backup. It reads one byte of some of them,
/// in turn, and so finds emptied ones. Only a [ChainVerifier] checks their content.
public final class ChainInventory {
  /// A backup with more objects is listed less often, so that the cost of a look stays level.
  private static final int NAMES_PER_LOOK = 1000;

  private static final int PROBES_PER_LOOK = 8;

  private final Repository repository;
  private final String id;

  /// The number of objects with data of each run.
  private final TreeMap<String, Integer> counts = new TreeMap<>();

  private int pausedLooks;
  private int nextProbe;

  ChainInventory(Repository repository, String id, List<IndexChain.Link> links) {
    this.repository = repository;
    this.id = id;
    for (var link : links.reversed()) {
      if (!counts.containsKey(link.run())) {
        add(link.run(), repository.index(id, link));
      }
    }
  }

  /// Reads what a complete backup consists of.
  public static ChainInventory of(Repository repository, String id) {
    return new ChainInventory(repository, id, repository.chain(id).whole(id).links());
  }

  public String id() {
    return id;
  }

  String dataName(String run, int number) {
    return String.format(Locale.ROOT, "%s/data-%s-%09d", id, run, number);
  }

  void add(String run, BackupIndex index) {
    if (!index.data().isEmpty()) {
      var last = index.data().getLast().name();
      counts.put(run, Integer.parseInt(last.substring(last.lastIndexOf('-') + 1)) + 1);
    }
  }

  /// Fails if it finds that an object is missing or empty.
  public void look() {
    if (pausedLooks-- > 0) {
      return;
    }
    var names = repository.store.list(id);
    if (IndexChain.of(names).broken()) {
      var _ = repository.chain(id).whole(id);
    }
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
    pausedLooks = names.size() / NAMES_PER_LOOK;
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
