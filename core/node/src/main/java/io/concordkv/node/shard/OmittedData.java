package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.intent.Intent;
import io.concordkv.node.intent.TransactionKeys;
import io.concordkv.node.table.ShardMapTable;
import io.concordkv.storage.engine.Engine;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;

/// The data of a cluster that a snapshot of one shard cannot restore.
///
/// @param keyspaces the names of the other keyspaces; only the default shard knows them
/// @param transactions the id and the first written keys of each intent. Another shard has the
///   outcome, which may be an acknowledged commit
/// @param declarations the kind and the name of each that a file in the format of etcd lacks
public record OmittedData(
    List<String> keyspaces, List<String> transactions, List<String> declarations) {
  public static final OmittedData NONE = new OmittedData(List.of(), List.of(), List.of());

  private static final int NAMED_KEYS = 3;
  private static final int NAMED_KEY_BYTES = 100;

  public OmittedData {
    keyspaces = List.copyOf(keyspaces);
    transactions = List.copyOf(transactions);
    declarations = List.copyOf(declarations);
  }

  /// The same data, with these declarations. Bindings of certificates are no data of a keyspace.
  public OmittedData with(List<Declaration> declared) {
    var names =
        declared.stream()
            .filter(each -> each.kind() != Declaration.Kind.CERTIFICATE)
            .map(each -> each.kind().name().toLowerCase(Locale.ROOT) + " " + each.name());
    return new OmittedData(keyspaces, transactions, names.sorted().toList());
  }

  /// Of the applied state of a running shard. On the loop.
  public static OmittedData of(ShardStateMachine shard) {
    var stored = shard.transactions();
    var intents = stored.intents().stream().map(id -> Objects.requireNonNull(stored.intent(id)));
    return of(shard.shardMap(), intents);
  }

  /// Of a stored state. Blocks.
  public static OmittedData read(Engine engine) {
    var map = new ShardMapTable();
    map.load(engine);
    return of(map.current(), TransactionKeys.intents(engine).stream());
  }

  private static OmittedData of(ShardMap map, Stream<Intent> intents) {
    var names =
        map.keyspaces().stream()
            .filter(each -> each.id() != KeyspaceDescriptor.DEFAULT.id() && !each.closing())
            .map(KeyspaceDescriptor::name);
    return new OmittedData(
        names.sorted().toList(),
        intents.filter(OmittedData::writes).map(OmittedData::name).toList(),
        List.of());
  }

  private static boolean writes(Intent intent) {
    return writtenKeys(intent.part()).findAny().isPresent();
  }

  private static String name(Intent intent) {
    var keys = writtenKeys(intent.part()).distinct().limit(NAMED_KEYS + 1).toList();
    var named = keys.stream().limit(NAMED_KEYS).map(OmittedData::text).toList();
    return "%s (keys %s%s)"
        .formatted(
            intent.transaction(),
            String.join(", ", named),
            keys.size() > NAMED_KEYS ? " and more" : "");
  }

  private static Stream<Bytes> writtenKeys(Operation operation) {
    return switch (operation) {
      case Operation.Range _ -> Stream.empty();
      case Operation.Put put -> Stream.of(put.key());
      case Operation.DeleteRange delete -> Stream.of(delete.span().key());
      case Operation.GuardedCommit commit ->
          Stream.concat(commit.success().stream(), commit.failure().stream())
              .flatMap(OmittedData::writtenKeys);
    };
  }

  private static String text(Bytes key) {
    var start = key.slice(0, Math.min(key.length(), NAMED_KEY_BYTES));
    var text = start.toUtf8();
    return text.chars().anyMatch(Character::isISOControl) ? start.toString() : text;
  }

  /// The same data, if no intent belongs to an acknowledged commit.
  public OmittedData withoutTransactions() {
    return new OmittedData(keyspaces, List.of(), declarations);
  }

  /// This data and that of `other`.
  public OmittedData plus(OmittedData other) {
    return new OmittedData(
        Stream.concat(keyspaces.stream(), other.keyspaces.stream()).toList(),
        Stream.concat(transactions.stream(), other.transactions.stream()).toList(),
        Stream.concat(declarations.stream(), other.declarations.stream()).toList());
  }

  /// The warnings for the operator, one line each; none if nothing is omitted.
  public List<String> warnings() {
    var lines = new ArrayList<String>();
    if (!keyspaces.isEmpty()) {
      lines.add(
          "the snapshot has only the keyspace default. These keyspaces are left out: "
              + String.join(", ", keyspaces)
              + ". Save all with `concord backup save`, or one without shards with"
              + " concord --keyspace=NAME snapshot save NAME.db");
    }
    if (!transactions.isEmpty()) {
      lines.add(
          "the snapshot was saved during transactions over several keyspaces. A restoration drops"
              + " their intents, so their writes are missing even if they were acknowledged: "
              + String.join("; ", transactions));
    }
    if (!declarations.isEmpty()) {
      lines.add(
          "a snapshot in the format of etcd leaves out these declarations: "
              + String.join(", ", declarations)
              + ". Create them again after a restoration, or use `concord backup save`");
    }
    return lines;
  }
}
