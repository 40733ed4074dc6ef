package io.concordkv.node.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.command.UpdateCopies;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.JournalReader;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// Serves the calls of a [ClusterSource], each behind a linearizable read of the default shard.
public final class SourceCalls {
  private static final int MAX_READERS = 64;
  private static final int MAX_NAME_LENGTH = 200;
  private static final Duration ID_PATIENCE = Duration.ofSeconds(5);

  private final CopyContext context;
  private final MemberExchange exchange;
  private final ShardCalls shards;

  /// Since when this member knows the last renewal of each reader.
  private final TreeMap<String, Renewal> renewals = new TreeMap<>();

  /// The shard map from which `encodedKeyspaces` was made.
  private ShardMap encodedMap = ShardMap.EMPTY;

  /// The keyspaces of the catalog, kept until the map changes.
  private List<ClusterCatalog.Keyspace> encodedKeyspaces = List.of();

  private record Renewal(long stamp, long nanos) {}

  SourceCalls(CopyContext context, MemberExchange exchange, ShardCalls shards) {
    this.context = context;
    this.exchange = exchange;
    this.shards = shards;
  }

  /// The keyspaces of a catalog. Unfinished copies are left out. A replaced keyspace stays until
  /// its deletion, because it may know the outcomes of transactions.
  public static List<ClusterCatalog.Keyspace> keyspaces(ShardMap map) {
    return map.keyspaces().stream()
        .filter(each -> !each.isHidden() || each.closing())
        .map(each ->
            new ClusterCatalog.Keyspace(
                each.id(),
                each.name(),
                each.mayHaveCommits(),
                PortableKeyspace.of(map, each).encode(),
                map.shardsOf(each.id()).stream()
                    .map(shard -> new ClusterCatalog.Shard(shard.id(), shard.from(), shard.to()))
                    .toList()))
        .toList();
  }

  void register(Map<ClusterCall, ClusterJournals.Handler> handlers) {
    handlers.put(
        ClusterCall.DESCRIBE,
        (_, reply) -> () -> reply.done(CallPayloads.encode(CopyFacts.of(context)::write)));
    handlers.put(
        ClusterCall.IDENTIFY,
        (_, reply) -> () -> reply.done(CallPayloads.encode(context.ids()::write)));
    handlers.put(ClusterCall.RETAIN, ofSource(this::retain));
    handlers.put(ClusterCall.RELEASE, ofSource(this::release));
    handlers.put(
        ClusterCall.CATALOG,
        (in, reply) -> {
          long pass = in.u64();
          return () -> {
            requireSource(pass);
            requirePresentData(pass != 0);
            reply.done(CallPayloads.encode(catalog()::write));
          };
        });
    handlers.put(ClusterCall.BACKUP_CATALOG, ofSource(this::backupCatalog));
    handlers.put(ClusterCall.CONTENT_HASH, ofSource(this::contentHash));
    handlers.put(ClusterCall.POSITIONS, ofSource(this::positions));
    handlers.put(
        ClusterCall.RECENT_POSITIONS, ofSource((_, reply) -> () -> recentPositions(reply)));
    handlers.put(ClusterCall.RECORDS, ofSource(this::records));
    handlers.put(ClusterCall.BASE, ofSource(this::base));
    handlers.put(ClusterCall.HASH, ofSource(this::hash));
  }

  private ClusterJournals.Handler ofSource(ClusterJournals.Handler handler) {
    return (in, reply) -> {
      long pass = in.u64();
      var work = handler.read(in, reply);
      return () -> {
        requireSource(pass);
        work.run();
      };
    };
  }

  private void requireSource(long pass) {
    var pair = context.copies().pair();
    if (pass != 0
        && (pair.role() == PairRole.ALONE
            || pass != ClusterSource.pass(pair.id(), pair.peerCluster()))) {
      throw CopyErrors.of(
          ErrorCode.STANDBY_REFUSED,
          "the other cluster is not the primary of this one: it was detached or replaced");
    } else if (pair.role().follows()
        || pair.role() == PairRole.PROMOTING
        || pair.role() == PairRole.DETACHING) {
      throw CopyErrors.of(
          ErrorCode.STANDBY_REFUSED,
          "a standby cannot be the source of a copy. Use the primary, " + pair.peer());
    }
  }

  /// Another cluster may have newer data than one that refuses its clients.
  private void requirePresentData(boolean allowsStale) {
    var cluster = context.shards().cluster();
    boolean refuses =
        context.copies().pair().role() == PairRole.FENCED
            || (cluster.journal().role() == ShardRole.PRIMARY && cluster.roleRefusal() != null);
    if (refuses && !allowsStale) {
      throw CopyErrors.of(
          ErrorCode.STANDBY_REFUSED,
          "this cluster is not the primary, so its data may be stale. Save the primary, or give --allow-stale");
    }
  }

  /// A new cluster is about to get its ids, and a repository must not know it without them.
  private Runnable backupCatalog(ByteReader in, Completion<Bytes> reply) {
    boolean allowsStale = in.flag();
    Runnable answer =
        () -> {
          requirePresentData(allowsStale);
          reply.done(
              CallPayloads.encode(out -> {
                catalog().write(out);
                var tables = context.shards().cluster().tables();
                tables.identity().write(out);
                out.list(tables.mapChangeMillis(), ByteWriter::u64);
              }));
        };
    return () -> context.whenIdsKnown(ID_PATIENCE, reply, answer);
  }

  private Runnable contentHash(ByteReader in, Completion<Bytes> reply) {
    long shard = in.varint();
    long least = in.varint();
    return () ->
        shards.call(
            readable(shard),
            MemberCall.CONTENT_HASH,
            out -> out.varint(least),
            ByteReader::rest,
            reply);
  }

  private Runnable retain(ByteReader in, Completion<Bytes> reply) {
    var asked = JournalReader.read(in);
    return () -> {
      var readers = context.copies().readers();
      if (asked.name().length() > MAX_NAME_LENGTH
          || (readers.size() >= MAX_READERS && !readers.containsKey(asked.name()))) {
        throw CopyErrors.of(
            ErrorCode.BAD_JOURNAL_CALL,
            "a cluster has at most 64 readers, with names of 200 characters. Wait for other backups");
      }
      var durable = new TreeMap<>(asked.durable().byShard());
      durable.keySet().removeIf(shard -> context.map().shard(shard) == null);
      var reader =
          new JournalReader(
              asked.name(), asked.expiryMillis(), context.stamp(), new ShardPositions(durable));
      context.store(
          UpdateCopies.ANY_VERSION, List.of(ClusterCopies.row(reader)), CallPayloads.empty(reply));
    };
  }

  private Runnable release(ByteReader in, Completion<Bytes> reply) {
    var name = in.text();
    return () -> remove(name, CallPayloads.empty(reply));
  }

  private void remove(String reader, Completion<Boolean> reply) {
    boolean known = context.copies().readers().containsKey(reader);
    context.store(
        UpdateCopies.ANY_VERSION,
        known ? List.of(ClusterCopies.deletion(reader)) : List.of(),
        reply);
  }

  void expireReaders() {
    var readers = context.copies().readers();
    long now = context.env().clock().nanos();
    renewals.keySet().retainAll(readers.keySet());
    for (var reader : List.copyOf(readers.values())) {
      var last = renewals.get(reader.name());
      if (last == null || last.stamp != reader.stamp()) {
        renewals.put(reader.name(), new Renewal(reader.stamp(), now));
      } else if ((now - last.nanos) / 1_000_000 > reader.expiryMillis()
          && context.shards().leadsCluster()) {
        renewals.remove(reader.name());
        remove(reader.name(), Completion.of(_ -> {}, _ -> {}));
      }
    }
  }

  private ClusterCatalog catalog() {
    var map = context.map();
    if (encodedKeyspaces.isEmpty() || !map.equals(encodedMap)) {
      encodedMap = map;
      encodedKeyspaces = keyspaces(map);
    }
    var tables = context.shards().cluster().tables();
    // From the finalization on, any record and any base can have idempotency keys.
    var least = tables.hasFinalizedKeys() ? ClusterFeature.KEYED_WRITES : ClusterFeature.JOURNALS;
    for (var later : List.of(ClusterFeature.RESULT_ARCHIVE, ClusterFeature.RESENT_OUTCOMES)) {
      least = tables.uses(later) ? later : least;
    }
    var feature = tables.contentFeature().max(least);
    return new ClusterCatalog(
        context.clusterId(),
        map.version(),
        feature.level(),
        encodedKeyspaces,
        SourceIdentity.UNKNOWN);
  }

  private Runnable positions(ByteReader in, Completion<Bytes> reply) {
    var asked = new TreeSet<>(in.list(ByteReader::varint));
    return () ->
        FanOut.<Long, JournalStatus>some(
            asked.stream().filter(id -> context.map().shard(id) != null).toList(),
            shards::status,
            CallPayloads.encoding(
                (found, out) -> {
                  var positions = new TreeMap<Long, Long>();
                  asked.stream()
                      .filter(context.map()::wasDropped)
                      .forEach(id -> positions.put(id, ShardPositions.DROPPED));
                  found.values().removeIf(status -> status.role() == ShardRole.STANDBY);
                  found.forEach((id, status) -> positions.put(id, status.position()));
                  new ShardPositions(positions).write(out);
                },
                reply));
  }

  private void recentPositions(Completion<Bytes> reply) {
    FanOut.<Long, ShardPositions>some(
        context.shards().cluster().members().stream()
            .filter(each -> !each.witness())
            .map(Member::id)
            .filter(exchange::reaches)
            .toList(),
        (member, each) ->
            exchange.send(
                member,
                ShardMap.DEFAULT_SHARD,
                MemberCall.LED_POSITIONS,
                Bytes.EMPTY,
                CallPayloads.decoding(ShardPositions::read, each)),
        CallPayloads.encoding(
            (found, out) -> {
              var positions = new TreeMap<Long, Long>();
              found
                  .values()
                  .forEach(each ->
                      each.byShard().forEach((id, at) -> positions.merge(id, at, Math::max)));
              new ShardPositions(positions).write(out);
            },
            reply));
  }

  private Runnable records(ByteReader in, Completion<Bytes> reply) {
    long shard = in.varint();
    long after = in.varint();
    return () ->
        shards.call(
            readable(shard),
            MemberCall.RECORDS,
            out -> out.varint(context.stamp()).varint(after),
            ByteReader::rest,
            reply);
  }

  private Runnable base(ByteReader in, Completion<Bytes> reply) {
    long shard = in.varint();
    var cursor = in.bytes();
    if (cursor.isEmpty()) {
      return () ->
          shards.call(
              readable(shard),
              MemberCall.BASE,
              out -> out.flag(false).varint(context.stamp()),
              ByteReader::rest,
              reply);
    }
    var request = new ByteWriter().flag(true).raw(cursor).finish();
    return () ->
        exchange.send(
            JournalReads.memberOf(cursor), readable(shard), MemberCall.BASE, request, reply);
  }

  private Runnable hash(ByteReader in, Completion<Bytes> reply) {
    long shard = in.varint();
    long revision = in.varint();
    return () ->
        shards.hash(readable(shard), revision, CallPayloads.encoding(ShardCalls::writeHash, reply));
  }

  /// A read starts the journal. Only the first reader has asked all members whether they know that.
  private long readable(long shard) {
    if (!context.copies().isUsed()) {
      throw CopyErrors.of(ErrorCode.BAD_JOURNAL_CALL, "register a reader first");
    } else if (context.map().shard(shard) == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    return shard;
  }
}
