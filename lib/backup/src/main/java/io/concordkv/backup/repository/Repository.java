package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockCompression;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.crypt.EncryptionKeys;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// The backups of one cluster.
public final class Repository {
  /// The least size of the content at which a writer ends a data object without a commit.
  public static final int LEAST_OBJECT_BYTES = 256 << 10;

  /// The folder with the first index of each complete backup.
  static final String COMPLETE = "backups";

  /// The folder with a marker for each backup that may have objects.
  static final String STARTED = "started";

  static final String HEADER = "REPOSITORY";

  private static final int MAX_PARTS = 16;
  private static final Pattern ID = Pattern.compile("\\d{8}-\\d{6}-\\d{3}-[0-9a-f]{8}");
  private static final DateTimeFormatter ID_TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss-SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  final ObjectStore store;
  final int leastObjectBytes;
  private final BlockSeal seal;
  private final IntFunction<byte[]> entropy;

  /// A backup with its first and its last index.
  ///
  /// @param indexes their number
  /// @param savedMillis it has each write that was acknowledged before this time
  public record Summary(
      String id, BackupIndex first, BackupIndex last, int indexes, long savedMillis) {

    public BackupCoverage coverage() {
      return new BackupCoverage(
          first.millis(), savedMillis, last.evidence().continuous(), last.gaps());
    }

    /// It has no change from after this time.
    public long endMillis() {
      return Math.max(savedMillis, last.millis());
    }

    /// The names of its keyspaces at the time of the first index.
    public List<String> keyspaces() {
      return first.catalogs().getLast().keyspaces().stream()
          .map(ClusterCatalog.Keyspace::name)
          .toList();
    }
  }

  /// @param keys the keys for encryption, or null if the repository is not encrypted
  public Repository(ObjectStore store, @Nullable EncryptionKeys keys, IntFunction<byte[]> entropy) {
    this(store, keys, entropy, BlockCompression.JAVA);
  }

  public Repository(
      ObjectStore store,
      @Nullable EncryptionKeys keys,
      IntFunction<byte[]> entropy,
      BlockCompression compression) {
    this(store, entropy, new BlockSeal(keys, entropy, compression), LEAST_OBJECT_BYTES);
  }

  private Repository(
      ObjectStore store, IntFunction<byte[]> entropy, BlockSeal seal, int leastObjectBytes) {
    this.leastObjectBytes = leastObjectBytes;
    this.store = store;
    this.entropy = entropy;
    this.seal = seal;
  }

  /// This repository behind a wrapper of its store. Another thread may read it, if the store allows
  /// concurrent reads.
  public Repository through(UnaryOperator<ObjectStore> wrapper) {
    return new Repository(wrapper.apply(store), entropy, seal.copy(), leastObjectBytes);
  }

  /// This repository for a reader of simulated writers, whose data objects may have any size.
  public Repository withSmallObjects() {
    return new Repository(store, entropy, seal, 0);
  }

  /// The reason why a request to the target has been waiting for a while, or empty if none has. It
  /// does not block.
  public String delay() {
    return store.delay();
  }

  public String location() {
    return store.location();
  }

  public boolean isEncrypted() {
    return seal.encrypts();
  }

  /// Fails if the first index of a backup is gone. Pruning deletes that one first.
  public void requireBackup(String id) {
    require(IndexChain.Link.FIRST.name(id));
  }

  void require(String name) {
    if (!exists(name)) {
      throw BackupException.missing(name);
    }
  }

  boolean exists(String name) {
    return store.get(name, 0, 1) != null;
  }

  /// The ids of the complete backups, in ascending order; see [BackupOrder]. Fails if the place has
  /// no repository.
  public List<String> backups() {
    var ids = ids(COMPLETE);
    if (ids.isEmpty() && !exists(HEADER)) {
      throw BackupException.refused(
          "there is no backup repository at "
              + location()
              + ". Check the path; `concord backup save` creates one");
    }
    return ids;
  }

  /// The backups after the newest complete one that have later indexes or receipts, but have lost
  /// their first index. Pruning never leaves those.
  public List<String> headless() {
    var continued =
        ids(STARTED).reversed().stream()
            .takeWhile(id -> !isComplete(id))
            .filter(
                id -> store.list(id).stream().anyMatch(name -> name.matches(".*/(index|saved)-.*")))
            .toList();
    // A backup may have become complete meanwhile.
    var complete = continued.isEmpty() ? List.<String>of() : ids(COMPLETE);
    return continued.stream().filter(id -> !complete.contains(id)).toList();
  }

  /// The backup or the [branch][BackupForks] `id`, or all backups if it is empty, oldest first.
  /// Fails if there is none.
  public List<String> select(String id) {
    var ids = backups().stream().filter(each -> id.isEmpty() || each.equals(backupOf(id))).toList();
    if (ids.isEmpty() && !isComplete(backupOf(id))) {
      throw BackupException.refused(
          id.isEmpty()
              ? location() + " has no complete backup: a save is still running, or was interrupted"
              : location() + " has no backup " + id + "; `concord backup list` prints the ids");
    }
    return id.isEmpty() ? BackupOrder.of(this).ids() : List.of(id);
  }

  /// Whether a backup has its first index, even if the listing lacks it.
  boolean isComplete(String id) {
    return ID.matcher(id).matches() && exists(IndexChain.Link.FIRST.name(id));
  }

  /// The id of the backup in the name of a branch.
  static String backupOf(String branch) {
    int slash = branch.indexOf('/');
    return slash < 0 ? branch : branch.substring(0, slash);
  }

  public Summary summary(String id) {
    var chain = chain(id).whole(id);
    var links = chain.links();
    var first = first(id);
    var last = links.size() == 1 ? first : index(id, links.getLast());
    return new Summary(id, first, last, links.size(), chain.savedMillis(last));
  }

  /// Empty if its first or last index is damaged, or any is missing.
  public Optional<Summary> summaryIfIntact(String id) {
    try {
      return Optional.of(summary(id));
    } catch (BackupException failed) {
      if (failed.kind() != BackupException.Kind.DAMAGED) {
        throw failed;
      }
      return Optional.empty();
    }
  }

  /// The periods that no intact backup covers, although a continuous one was meant to.
  public List<BackupIndex.Gap> gaps() {
    return BackupCoverage.gapsInOrder(
        inParts(
                BackupOrder.of(this).ids(),
                (reader, ids) ->
                    ids.stream()
                        .flatMap(id -> reader.summaryIfIntact(id).stream())
                        .map(Summary::coverage)
                        .toList())
            .stream()
            .flatMap(List::stream)
            .toList());
  }

  /// Divides backups into consecutive parts, which the store may read in parallel. Each part gets
  /// its own copy of this repository.
  <T> List<T> inParts(List<String> ids, BiFunction<Repository, List<String>, T> read) {
    return store.readAll(
        ids.stream()
            .gather(Gatherers.windowFixed(Math.max(1, Math.ceilDiv(ids.size(), MAX_PARTS))))
            .<Supplier<T>>map(part -> () -> read.apply(through(same -> same), part))
            .toList());
  }

  /// The first index of a backup.
  public BackupIndex first(String id) {
    return index(id, IndexChain.Link.FIRST);
  }

  /// Reads an object, and checks it against its index.
  public List<ShardItems> read(BackupIndex.Data data) {
    var stored = stored(data.name());
    if (!BlockSeal.digest(stored).equals(data.digest())) {
      throw BackupException.damaged(data.name(), "its SHA-256 differs from that in its index");
    }
    return decode(data.name(), stored, ShardItems::readAll);
  }

  List<String> ids(String folder) {
    return store.list(folder).stream()
        .map(name -> name.substring(folder.length() + 1))
        .filter(ID.asMatchPredicate())
        .toList();
  }

  /// The beginning of the ids of backups that start at this time. Ids sort by time.
  static String idAt(long millis) {
    return ID_TIME.format(Instant.ofEpochMilli(millis));
  }

  String randomName() {
    return HexFormat.of().formatHex(entropy.apply(4));
  }

  long randomId() {
    return new ByteReader(Bytes.wrap(entropy.apply(Long.BYTES))).u64() | 1;
  }

  /// @param branch the id of a backup, or the name of one of its branches
  IndexChain chain(String branch) {
    var id = backupOf(branch);
    var chain = ChainDiscovery.find(this, id);
    if (id.equals(branch)) {
      return chain;
    }
    return chain.levels().stream()
        .flatMap(List::stream)
        .filter(link -> link.branch(id).equals(branch))
        .findAny()
        .map(chain::endingAt)
        .orElseThrow(() ->
            BackupException.refused(
                "%s has no branch %s; `concord backup verify` prints the branches"
                    .formatted(location(), branch)));
  }

  BackupIndex index(String id, IndexChain.Link link) {
    return storedIndex(id, link).index();
  }

  StoredIndex storedIndex(String id, IndexChain.Link link) {
    var name = link.name(backupOf(id));
    return decode(name, stored(name), StoredIndex::read);
  }

  /// Returns the stored bytes.
  Bytes write(String name, Bytes content) {
    var stored = seal.seal(name, content);
    store.put(name, stored);
    return stored;
  }

  /// Seals and stores a small object only if it still has the `expected` stored bytes. Returns
  /// false if it does not, or if the outcome is unknown; see [ObjectStore#replace].
  boolean replace(String name, @Nullable Bytes expected, Bytes content) {
    return store.replace(name, expected, seal.seal(name, content));
  }

  /// The objects of a backup without a first index, in the order of their deletion.
  List<String> remains(String id) {
    var names = new ArrayList<>(store.list(id));
    names.addAll(markers(id));
    return names;
  }

  /// The folder of a backup and its marker, which are deleted last.
  static List<String> markers(String id) {
    return List.of(id, STARTED + "/" + id);
  }

  private Bytes stored(String name) {
    var stored = store.get(name, 0, BlockSeal.MAX_BYTES);
    if (stored == null) {
      throw BackupException.missing(name);
    }
    return stored;
  }

  <T> T decode(String name, Bytes stored, Function<ByteReader, T> decoder) {
    try {
      return decoder.apply(new ByteReader(seal.open(name, stored)));
    } catch (CorruptionError malformed) {
      throw BackupException.damaged(name, String.valueOf(malformed.getMessage()));
    }
  }
}
