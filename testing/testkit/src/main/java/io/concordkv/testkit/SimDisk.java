package io.concordkv.testkit;

import io.concordkv.base.Check;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileException.Kind;
import io.concordkv.base.env.FileSystem;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The disk of a simulated node, with its page cache and planned faults.
///
/// Contents and names become durable separately. The content of a file is durable after a sync of
/// the file. A created, renamed or deleted name is durable after a sync of its directory. At a
/// power failure each unsynced change survives or is lost at random; a rename is atomic. New
/// directories are durable at once.
public final class SimDisk {
  private final String node;
  private final SplittableRandom chance;
  private final TreeSet<String> directories = new TreeSet<>();
  private final TreeMap<String, SimInode> names = new TreeMap<>();
  private final TreeMap<String, SimInode> durableNames = new TreeMap<>();
  private final SimMedium medium = new SimMedium(this, directories, durableNames);
  private final List<NameChange> changes = new ArrayList<>();
  private final TreeSet<String> locks = new TreeSet<>();

  /// The number of open handles for each file.
  private final TreeMap<String, Integer> handles = new TreeMap<>();

  private long operations;
  private long syncs;
  long writtenBytes;
  private long deathAt = Long.MAX_VALUE;
  private boolean deathByPowerCut;
  private long spaceBytes = Long.MAX_VALUE;
  private boolean inodesExhausted;
  private @Nullable AstrayWrite astray;
  private @Nullable String through;
  boolean everDamaged;
  private Reading reading = (_, _, _) -> {};
  private final PlannedFailures syncFailures = new PlannedFailures();
  private final PlannedFailures readFailures = new PlannedFailures();
  private final PlannedFailures writeFailures = new PlannedFailures();

  /// A change of names that is not durable yet. `inode` appears as `to` (unless null) and
  /// disappears as `from` (unless null).
  private record NameChange(@Nullable String from, @Nullable String to, SimInode inode) {
    boolean touches(String directory) {
      return (from != null && parent(from).equals(directory))
          || (to != null && parent(to).equals(directory));
    }
  }

  /// Receives the position and length of every read.
  public interface Reading {
    void read(String path, long position, int bytes);
  }

  /// The calls that can be made to fail separately.
  public enum Call {
    READ,
    WRITE,
    SYNC
  }

  SimDisk(String node, SplittableRandom chance) {
    this.node = node;
    this.chance = chance;
    directories.add("");
  }

  // Faults.

  /// Plans a power failure at the `count`-th file operation from here (1 is the next one). The
  /// operation throws a [PowerCut], and a random part of the unsynced data is lost. A write may
  /// have happened partially; any other operation did not happen.
  public void powerCutAtOperation(long count) {
    deathAt = operations + count;
    deathByPowerCut = true;
  }

  /// Plans the end of the process at the `count`-th file operation from here. Unlike in a power
  /// failure, the page cache survives.
  public void killAtOperation(long count) {
    deathAt = operations + count;
    deathByPowerCut = false;
  }

  /// Cancels [#powerCutAtOperation(long)] and [#killAtOperation(long)].
  public void spare() {
    deathAt = Long.MAX_VALUE;
  }

  /// Makes the next `times` syncs of files with `path` in their names fail. The data of a failed
  /// sync never becomes durable.
  public void failSyncs(String path, int times) {
    syncFailures.set(path, 0, times);
  }

  public void failReads(String path, int times) {
    readFailures.set(path, 0, times);
  }

  /// Makes the next `times` writes to files with `path` in their names fail after half of the
  /// bytes.
  public void failWrites(String path, int times) {
    writeFailures.set(path, 0, times);
  }

  /// Makes the `n`-th such call from here (1 is the next one) fail, on any file, as with
  /// [#failSyncs], [#failReads] and [#failWrites].
  public void failNth(Call call, long n) {
    failures(call).set("", n - 1, 1);
  }

  /// Whether all planned failures of these calls have happened. Cancels the remaining ones.
  public boolean hasFailed(Call call) {
    return !failures(call).takeBack();
  }

  private PlannedFailures failures(Call call) {
    return switch (call) {
      case READ -> readFailures;
      case WRITE -> writeFailures;
      case SYNC -> syncFailures;
    };
  }

  /// Limits the growth of all files to `bytes` more bytes. A write beyond the limit fails partially
  /// with [FileException.Kind#NO_SPACE]. Overwriting needs no space, and freed space can be used
  /// again.
  public void limitSpace(long bytes) {
    spaceBytes = bytes;
  }

  /// While `exhausted`, the creation of a file fails with [FileException.Kind#NO_SPACE].
  public void exhaustInodes(boolean exhausted) {
    inodesExhausted = exhausted;
  }

  /// Flips bit `bit` (0 to 7) of the byte at `offset`.
  public void flipBit(String path, long offset, int bit) {
    corrupt(path, offset, 1 << bit);
  }

  /// Flips the bits of `mask` in the byte at `offset`.
  public void corrupt(String path, long offset, int mask) {
    inode("corrupt", path).flip(offset, mask);
  }

  /// Flips a random bit in a file with `path` in its name, near its end if `tail`, otherwise
  /// anywhere. Reads return the damaged byte until it is overwritten. False if there is no data to
  /// damage.
  public boolean rot(String path, SplittableRandom chance, boolean tail) {
    var found = names.keySet().stream().filter(name -> name.contains(path)).toList();
    everDamaged |= !found.isEmpty();
    return !found.isEmpty()
        && inode("damage", found.get(chance.nextInt(found.size()))).rot(chance, tail);
  }

  /// Makes the next sync of a file with `path` in its name lose a sector. With `misdirected`, one
  /// of these faults happens instead: a sector or a complete write ends up at another position in
  /// the file, or two writes of equal length are exchanged, within the file or with a similar file
  /// in the same directory.
  public void writeAstray(String path, SplittableRandom chance, boolean misdirected) {
    astray = new AstrayWrite(path, chance, misdirected);
  }

  /// Makes every later write to files with `path` in their names durable at once.
  public void writeThrough(String path) {
    through = path;
    names.forEach((name, inode) -> written(name, inode));
  }

  /// Whether reads of some file return other bytes than were written.
  public boolean isDamaged() {
    return names.values().stream().anyMatch(SimInode::isDamaged);
  }

  /// Whether reads ever returned other bytes than were written. A node may have stored consequences
  /// that outlast the damage.
  public boolean wasDamaged() {
    return everDamaged;
  }

  /// Repairs all remaining damage and cancels [#writeAstray].
  public void cure() {
    astray = null;
    names.values().forEach(SimInode::cure);
    durableNames.values().forEach(SimInode::cure);
  }

  /// Simulates a power failure: each unsynced sector and change of names survives or is lost at
  /// random.
  public void crash() {
    for (var change : changes) {
      if (chance.nextBoolean()) {
        apply(change);
      }
    }
    changes.clear();
    names.clear();
    names.putAll(durableNames);
    for (var inode : names.values()) {
      inode.crash(chance);
    }
  }

  /// The number of file operations so far.
  public long operations() {
    return operations;
  }

  /// The bytes of all complete writes so far.
  public long writtenBytes() {
    return writtenBytes;
  }

  /// The number of syncs of files so far.
  public long syncs() {
    return syncs;
  }

  /// The number of open files with `part` in their paths.
  public long openFiles(String part) {
    return handles.keySet().stream().filter(path -> path.contains(part)).count();
  }

  /// Reports all later reads to `reader`.
  public void watch(Reading reader) {
    reading = reader;
  }

  /// A copy of the paths of all files, sorted.
  public List<String> paths() {
    return List.copyOf(names.navigableKeySet());
  }

  /// The content of a file in the page cache.
  public byte[] content(String path) {
    var inode = inode("look at", path);
    var content = ByteBuffer.allocate((int) inode.size());
    inode.read(0, content);
    return content.array();
  }

  /// A read-only view of the durable data: the minimum that survives a power failure at this
  /// moment.
  public FileSystem medium() {
    return medium;
  }

  // The operations of the simulated file system.

  /// Starts a new process of the node: releases all locks and cancels a planned end.
  void startLife() {
    locks.clear();
    handles.clear();
    deathAt = Long.MAX_VALUE;
  }

  void opened(String path) {
    handles.merge(path, 1, Integer::sum);
  }

  void closed(String path) {
    handles.computeIfPresent(path, (_, count) -> count == 1 ? null : count - 1);
  }

  /// Counts an operation. True if the node dies in it.
  boolean diesNow() {
    return ++operations >= deathAt;
  }

  PowerCut die() {
    if (deathByPowerCut) {
      crash();
    }
    deathAt = Long.MAX_VALUE;
    return new PowerCut(node, operations);
  }

  boolean exists(String path) {
    return names.containsKey(path) || directories.contains(path);
  }

  @Nullable String identity(String path) {
    var inode = names.get(path);
    return inode == null ? null : inode.identity;
  }

  SimInode inode(String operation, String path) {
    var inode = names.get(path);
    if (inode == null) {
      throw new FileException(Kind.NOT_FOUND, operation, path, null);
    }
    return inode;
  }

  SimInode create(String path) {
    needDirectory("create", path);
    if (directories.contains(path)) {
      throw new FileException(Kind.EXISTS, "create", path, null);
    }
    if (inodesExhausted) {
      throw new FileException(Kind.NO_SPACE, "create", path, null);
    }
    var inode = new SimInode();
    names.put(path, inode);
    changes.add(new NameChange(null, path, inode));
    return inode;
  }

  void createDirectories(String path) {
    for (var at = path; !at.isEmpty(); at = parent(at)) {
      if (names.containsKey(at)) {
        throw new FileException(Kind.EXISTS, "create directory", path, null);
      }
      directories.add(at);
      medium.namesChanged();
    }
  }

  List<String> list(String directory) {
    if (!directories.contains(directory)) {
      throw new FileException(Kind.NOT_FOUND, "list", directory, null);
    }
    var found = new TreeSet<String>();
    addChildren(directory, names.navigableKeySet(), found);
    addChildren(directory, directories, found);
    return List.copyOf(found);
  }

  static void addChildren(String directory, SortedSet<String> paths, SortedSet<String> found) {
    var prefix = directory.isEmpty() ? "" : directory + "/";
    for (var path : paths.tailSet(prefix)) {
      if (!path.startsWith(prefix)) {
        return;
      }
      if (!path.isEmpty() && path.indexOf('/', prefix.length()) < 0) {
        found.add(path.substring(prefix.length()));
      }
    }
  }

  void rename(String from, String to) {
    var inode = inode("rename", from);
    needDirectory("rename to", to);
    var replaced = names.get(to);
    if (replaced != null && replaced != inode) {
      free(replaced.size());
    }
    names.remove(from);
    names.put(to, inode);
    changes.add(new NameChange(from, to, inode));
  }

  void link(String from, String to) {
    var inode = inode("link", from);
    needDirectory("link to", to);
    if (exists(to)) {
      throw new FileException(Kind.EXISTS, "link to", to, null);
    }
    names.put(to, inode);
    changes.add(new NameChange(null, to, inode));
  }

  void delete(String path) {
    if (directories.contains(path)) {
      if (!list(path).isEmpty()) {
        throw new FileException(Kind.EXISTS, "delete the full directory", path, null);
      }
      directories.remove(path);
      medium.namesChanged();
      return;
    }
    var inode = inode("delete", path);
    names.remove(path);
    free(inode.size());
    changes.add(new NameChange(path, null, inode));
  }

  void syncDirectory(String directory) {
    if (!directories.contains(directory)) {
      throw new FileException(Kind.NOT_FOUND, "sync directory", directory, null);
    }
    for (var change : changes) {
      if (change.touches(directory)) {
        apply(change);
      }
    }
    changes.removeIf(change -> change.touches(directory));
  }

  boolean lock(String path) {
    return locks.add(path);
  }

  void unlock(String path) {
    locks.remove(path);
  }

  boolean failsSync(String path) {
    return syncFailures.next(path);
  }

  void sync(String path, SimInode inode) {
    syncs++;
    var plan = astray;
    if (plan == null || !path.contains(plan.path())) {
      inode.sync();
    } else if (plan.sync(inode, likes(path, inode))) {
      astray = null;
      everDamaged = true;
    }
  }

  /// The other files in the directory of `path` with names of the same length.
  private List<SimInode> likes(String path, SimInode inode) {
    var likes = new ArrayList<SimInode>();
    names.forEach((name, other) -> {
      boolean alike = name.length() == path.length() && parent(name).equals(parent(path));
      if (alike && other != inode) {
        likes.add(other);
      }
    });
    return likes;
  }

  void written(String path, SimInode inode) {
    if (through != null && path.contains(through)) {
      inode.sync();
    }
  }

  void wasRead(String path, long position, int bytes) {
    reading.read(path, position, bytes);
  }

  boolean failsRead(String path) {
    return readFailures.next(path);
  }

  boolean failsWrite(String path) {
    return writeFailures.next(path);
  }

  boolean coin() {
    return chance.nextBoolean();
  }

  /// Allocates space for growth from `size` to `end`. Returns the end of the available space.
  long grow(long size, long end) {
    long wanted = Math.max(0, end - size);
    if (wanted == 0 || spaceBytes == Long.MAX_VALUE) {
      return end;
    }
    long granted = Math.min(wanted, spaceBytes);
    spaceBytes -= granted;
    return size + granted;
  }

  void free(long bytes) {
    if (spaceBytes != Long.MAX_VALUE) {
      spaceBytes += bytes;
    }
  }

  long space() {
    return spaceBytes;
  }

  String describe(String path) {
    return node + ":" + path;
  }

  private void apply(NameChange change) {
    if (change.to != null) {
      durableNames.put(change.to, change.inode);
      medium.namesChanged();
    }
    if (change.from != null) {
      durableNames.remove(change.from, change.inode);
      medium.namesChanged();
    }
  }

  private void needDirectory(String operation, String path) {
    if (!directories.contains(parent(path))) {
      throw new FileException(Kind.NOT_FOUND, operation, path, null);
    }
    Check.that(!path.isEmpty(), "a file name is not empty");
  }

  private static String parent(String path) {
    int slash = path.lastIndexOf('/');
    return slash < 0 ? "" : path.substring(0, slash);
  }
}
