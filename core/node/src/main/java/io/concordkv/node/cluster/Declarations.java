package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The declarations of one version of the [ShardMap]. Immutable. `KeyspaceChanges.change` applies
/// the updates that it computes.
public final class Declarations {
  /// Limit of the indexes times their shards in a cluster.
  private static final int MAX_INDEX_PARTS = 1024;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,62}");

  // Each member keeps all declarations in memory, and no tenant may use up the room of the others.
  private static final int MAX_IN_KEYSPACE = 64;
  private static final int MAX_KEYSPACE_BYTES = 256 << 10;
  private static final int MAX_IN_CLUSTER = 4096;
  private static final int MAX_CLUSTER_BYTES = 4 << 20;

  private final ShardMap map;
  private final SortedMap<Bytes, Declaration> rows;

  Declarations(ShardMap map, SortedMap<Bytes, Declaration> rows) {
    this.map = map;
    this.rows = rows;
  }

  public boolean isEmpty() {
    return rows.isEmpty();
  }

  /// Whether a keyspace has time series in partitions.
  public boolean hasPartitionedSeries() {
    return all(Declaration.Kind.SERIES).stream()
        .anyMatch(each -> each.name().equals(Declaration.PARTITIONED_SERIES));
  }

  /// Those of one kind in all keyspaces.
  public List<Declaration> all(Declaration.Kind kind) {
    return rows.values().stream().filter(each -> each.kind() == kind).toList();
  }

  /// Those of all kinds in a keyspace.
  public List<Declaration> of(int keyspace) {
    return rows.tailMap(ShardMapFormat.declarationPrefix(keyspace)).values().stream()
        .takeWhile(each -> each.keyspace() == keyspace)
        .toList();
  }

  /// Those of one kind in a keyspace, in the order of their names.
  public List<Declaration> of(int keyspace, Declaration.Kind kind) {
    return of(keyspace).stream()
        .filter(each -> each.kind() == kind)
        .sorted(Comparator.comparing(Declaration::name))
        .toList();
  }

  public @Nullable Declaration find(int keyspace, Declaration.Kind kind, String name) {
    return rows.get(ShardMapFormat.declarationKey(keyspace, kind, name));
  }

  /// Adds a declaration, or replaces the one with its name. Fails if the keyspace is gone, the name
  /// is invalid, or a limit is reached.
  public ShardMapUpdate put(Declaration declaration) {
    if (map.keyspace(declaration.keyspace()) == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    if (!NAME.matcher(declaration.name()).matches()) {
      throw refusal(
          "a name has 1 to 63 letters, digits and the characters _ . - and begins with a letter or digit");
    }
    checkRoom(
        "keyspace", of(declaration.keyspace()), declaration, MAX_IN_KEYSPACE, MAX_KEYSPACE_BYTES);
    checkRoom("cluster", rows.values(), declaration, MAX_IN_CLUSTER, MAX_CLUSTER_BYTES);
    return new ShardMapUpdate(map.version(), List.of(declaration.row()));
  }

  /// Adds a declaration to the update that creates the keyspace `keyspace`, so that both appear in
  /// one step.
  public ShardMapUpdate putInNew(
      ShardMapUpdate creation, String keyspace, IntFunction<Declaration> ofId) {
    var next = map.with(creation);
    var declaration = ofId.apply(Objects.requireNonNull(next.keyspace(keyspace)).id());
    var all = new ArrayList<>(creation.rows());
    all.addAll(next.declarations().put(declaration).rows());
    return new ShardMapUpdate(map.version(), all);
  }

  /// The declarations of a keyspace, for a copy in another cluster.
  public Bytes export(int keyspace) {
    return new ByteWriter()
        .list(
            of(keyspace),
            (out, each) ->
                out.u8(each.kind().number()).text(each.name()).u64(each.id()).bytes(each.message()))
        .finish();
  }

  /// The rows that give a keyspace exactly the declarations of [#export]; none if it has them.
  public List<ShardMapUpdate.Row> rowsToImport(int keyspace, Bytes exported) {
    return rowsToImport(keyspace, read(keyspace, exported));
  }

  /// Decodes the result of [#export] as declarations of `keyspace`.
  static List<Declaration> read(int keyspace, Bytes exported) {
    var in = new ByteReader(exported);
    var wanted =
        in.list(each ->
            new Declaration(
                keyspace, Declaration.Kind.of(each.u8()), each.text(), each.u64(), each.bytes()));
    in.end();
    return wanted;
  }

  List<ShardMapUpdate.Row> rowsToImport(int keyspace, List<Declaration> all) {
    var wanted = new LinkedHashSet<>(all);
    var present = new LinkedHashSet<>(of(keyspace));
    var changed = new TreeMap<Bytes, ShardMapUpdate.Row>();
    present.stream()
        .filter(each -> !wanted.contains(each))
        .forEach(each -> changed.put(each.key(), each.deletion()));
    wanted.stream()
        .filter(each -> !present.contains(each))
        .forEach(each -> changed.put(each.key(), each.row()));
    return List.copyOf(changed.values());
  }

  public ShardMapUpdate remove(Declaration declaration) {
    return new ShardMapUpdate(map.version(), List.of(declaration.deletion()));
  }

  private static void checkRoom(
      String place, Collection<Declaration> present, Declaration added, int most, int mostBytes) {
    var key = added.key();
    // Bindings have limits of their own.
    var others =
        present.stream()
            .filter(each -> each.kind() != Declaration.Kind.CERTIFICATE && !each.key().equals(key))
            .toList();
    long bytes = others.stream().mapToLong(each -> each.message().length()).sum();
    if (others.size() >= most || bytes + added.message().length() > mostBytes) {
      throw refusal(
          "a %s may have %d declarations with %d KiB in all. Drop one, or make this one smaller"
              .formatted(place, most, mostBytes >> 10));
    }
  }

  private static ConcordException refusal(String reason) {
    var code = ErrorCode.BAD_DECLARATION;
    return new ConcordException(code, code.message() + ": " + reason);
  }

  /// Whether a keyspace can get further indexes or shards, within the limit of their product in the
  /// cluster. Running splits count as complete.
  public boolean hasRoomFor(int keyspace, int moreIndexes, int moreShards) {
    int added =
        moreIndexes * (futureShards(keyspace) + moreShards)
            + moreShards * of(keyspace, Declaration.Kind.INDEX).size();
    int parts =
        all(Declaration.Kind.INDEX).stream().mapToInt(each -> futureShards(each.keyspace())).sum();
    return added == 0 || parts + added <= MAX_INDEX_PARTS;
  }

  private int futureShards(int keyspace) {
    long halves = map.reserved().stream().filter(half -> half.keyspace() == keyspace).count();
    return map.shardsOf(keyspace).size() + (int) (halves / 2);
  }
}
