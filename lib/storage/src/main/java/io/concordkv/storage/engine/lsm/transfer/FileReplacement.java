package io.concordkv.storage.engine.lsm.transfer;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// New content for an engine, received as files of another engine ([FrozenFiles]), piece by piece.
///
/// A file that the current content has as well is shared. Others are written under a copy number of
/// their own ([FileCopies]), so no existing file changes. Until a manifest edit names the new
/// files, the next open would remove them.
///
/// Created and released on the loop; used by one worker at a time.
public final class FileReplacement {
  private static final int MAX_PIECE_BYTES = 1 << 20;

  private final TableStore store;
  private final Consumer<Levels> release;
  private final Levels own;

  /// The current tables by id, and the descriptions of the current files.
  private final Map<Long, Table> ownTables;

  private final Map<Long, ContentFile> ownFiles;
  private final FileCopies ownCopies;

  private final List<String> written = new ArrayList<>();
  private final TreeMap<Long, Integer> copies = new TreeMap<>();

  /// The sender's description of its files, or null until it has arrived.
  private @Nullable ManifestEdit content;

  /// The tables of the new content by id, and all its files.
  private final TreeMap<Long, TableInfo> told = new TreeMap<>();

  /// The files of that description, in the order of their transfer.
  private List<ContentFile> files = List.of();

  /// The index of the current file, the received bytes of it, and whether the local file may be
  /// shared.
  private int at;

  /// The number of received bytes of the current file.
  private long offset;

  /// Whether this engine has the current file, so that it may not need a copy.
  private boolean sharable;

  /// The file being written; null as long as all pieces equal the local file.
  private @Nullable StoredFile file;

  /// The received tables. The list is empty until the replacement is sealed.
  private List<Levels.Placed> placed = List.of();

  /// Whether the replacement is installed or abandoned.
  private boolean over;

  /// @param release releases levels; called on the loop
  public FileReplacement(TableStore store, Levels living, Consumer<Levels> release) {
    this.store = store;
    this.release = release;
    this.own = living.retain();
    this.ownTables =
        own.all().stream().collect(Collectors.toMap(table -> table.info().id(), each -> each));
    this.ownFiles =
        ContentFile.of(ContentFile.content(own, Long.MAX_VALUE, 0)).stream()
            .collect(Collectors.toMap(ContentFile::id, Function.identity()));
    this.ownCopies = own.copies();
  }

  /// Starts with the description of the content, [FrozenFiles#description()].
  public void begin(Bytes description) {
    Check.that(content == null && !over, "a content is told of once");
    content = ManifestEdit.decode(description);
    files = ContentFile.of(content);
    if (files.stream().anyMatch(each -> each.bytes() <= 0)) {
      throw new CorruptionError("a snapshot tells of a file that has nothing in it");
    }
    content.added().forEach(each -> told.put(each.table().id(), each.table()));
    beginFile();
  }

  /// Adds the next piece, received from the sender.
  public void add(Bytes piece) {
    if (store.isClosed()) {
      return;
    }
    if (at == files.size()) {
      throw new CorruptionError("a snapshot has more pieces than files");
    }
    if (file == null) {
      file = copyOfStart();
    }
    file.write(offset, piece.toByteBuffer());
    advance(piece.length());
  }

  /// The local bytes in the place of the next piece, if `name` identifies it; else null. The caller
  /// compares them with the sender's digest.
  public @Nullable Bytes own(FilePiece.Name name) {
    var wanted = at < files.size() ? files.get(at) : null;
    if (wanted == null || store.isClosed() || !ownFiles.containsKey(wanted.id())) {
      return null;
    }
    boolean next = name.file() == wanted.id() && name.offset() == offset;
    boolean fits = name.length() >= 0 && name.length() <= MAX_PIECE_BYTES;
    return next && fits ? read(ownPath(wanted), offset, name.length()) : null;
  }

  /// Adds the result of [#own] as the next piece.
  public void addOwn(Bytes piece) {
    if (file != null || !sharable) {
      add(piece);
    } else {
      advance(piece.length());
    }
  }

  /// Whether the local file can be part of the new content: its description and its references are
  /// equal, and no damage is known.
  private boolean sharable(ContentFile next) {
    var living = ownFiles.get(next.id());
    if (living == null || !living.equals(next)) {
      return false;
    }
    var table = ownTables.get(next.id());
    if (next.values() || table == null) {
      return next.values();
    }
    var info = table.info();
    return table.damage() == null
        && info.with(FileCopies.NONE).equals(told.get(next.id()))
        && info.values().stream()
            .allMatch(use -> copy(copies, use.file()) == copy(ownCopies.numbers(), use.file()));
  }

  private static int copy(Map<Long, Integer> numbers, long id) {
    return numbers.getOrDefault(id, 0);
  }

  private void advance(int bytes) {
    offset += bytes;
    var current = files.get(at);
    if (offset > current.bytes()) {
      throw new CorruptionError(
          "a piece of the file %016x of a snapshot reaches beyond its end".formatted(current.id()));
    }
    if (offset == current.bytes()) {
      endFile(current);
    }
  }

  private void endFile(ContentFile ended) {
    var whole = file;
    if (whole != null) {
      whole.sync();
      whole.close();
      file = null;
    } else if (copy(ownCopies.numbers(), ended.id()) > 0) {
      copies.put(ended.id(), copy(ownCopies.numbers(), ended.id()));
    }
    at++;
    beginFile();
  }

  private void beginFile() {
    offset = 0;
    sharable = at < files.size() && sharable(files.get(at));
  }

  /// Creates a file with the pieces that equalled the local file so far.
  private StoredFile copyOfStart() {
    var next = files.get(at);
    int number = 1;
    while (store.files().exists(next.path(store.directory(), copy(next, number)))) {
      number++;
    }
    copies.put(next.id(), number);
    var path = next.path(store.directory(), copy(next, number));
    store.beforeFile();
    var fresh = store.files().open(path, FileSystem.Mode.CREATE);
    written.add(path);
    try {
      for (long done = 0; done < offset; ) {
        int length = (int) Math.min(MAX_PIECE_BYTES, offset - done);
        var piece = read(ownPath(next), done, length);
        if (piece == null) {
          throw new CorruptionError(ownPath(next), done, "the file has become shorter");
        }
        fresh.write(done, piece.toByteBuffer());
        done += length;
      }
      return fresh;
    } catch (Error | RuntimeException e) {
      fresh.close();
      throw e;
    }
  }

  private static FileCopies copy(ContentFile file, int number) {
    return FileCopies.of(file.id(), number);
  }

  private String ownPath(ContentFile of) {
    return of.path(store.directory(), ownCopies);
  }

  private @Nullable Bytes read(String path, long from, int length) {
    if (!store.files().exists(path)) {
      return null;
    }
    var buffer = ByteBuffer.allocate(length);
    try (var open = store.files().open(path, FileSystem.Mode.READ)) {
      return open.read(from, buffer) == length ? Bytes.wrap(buffer.array()) : null;
    }
  }

  /// Completes the content and makes it durable.
  public void seal() {
    if (store.isClosed()) {
      return;
    }
    var all = content;
    if (all == null || at < files.size()) {
      throw new CorruptionError("a snapshot ends before all of its files are there");
    }
    if (!written.isEmpty()) {
      store.files().syncDirectory(store.directory());
    }
    var here = new FileCopies(copies);
    placed = all.added().stream().map(each -> place(each, here)).toList();
  }

  private Levels.Placed place(ManifestEdit.Placed told, FileCopies here) {
    var info = told.table().with(here.of(told.table().files()));
    var living = ownTables.get(info.id());
    var table = living != null && living.info().equals(info) ? living : store.open(info);
    return new Levels.Placed(told.level(), table);
  }

  /// The tables of the content. The engine owns them from now on.
  public List<Levels.Placed> take() {
    Check.that(!over && content != null, "only a sealed content is taken over, and only once");
    over = true;
    return placed;
  }

  /// Releases the current levels, after the switch or when the content is not needed.
  public void release() {
    release.accept(own);
  }

  public long mark() {
    return content == null ? 0 : content.mark();
  }

  public long nextFile() {
    return content == null ? 0 : content.nextFile();
  }

  /// Deletes the received files, sealed or not.
  public void abandon() {
    if (over) {
      return;
    }
    over = true;
    if (!store.isClosed()) {
      placed.stream()
          .map(Levels.Placed::table)
          .filter(table -> !ownTables.containsValue(table))
          .forEach(Table::close);
      if (file != null) {
        file.close();
      }
      written.forEach(store.files()::delete);
    }
    release();
  }
}
