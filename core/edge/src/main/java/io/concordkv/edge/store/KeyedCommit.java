package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.proto.v1.CommitRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// A commit request with the idempotency key of its header.
///
/// | header | the commit applies once for | stored in |
/// |---|---|---|
/// | none | the 16 bytes of the request | its coordinator |
/// | a generated key | the bytes of its slot. The request counts as resent | its coordinator |
/// | a chosen key | that key, with the same content | the key's home shard, or its coordinator after a binding |
/// | a chosen key, with `of_block` | that key, with any content | the key's home shard |
final class KeyedCommit {
  final CommitRequest request;
  private final @Nullable IdempotencyKey chosen;
  private final String keyspace;

  /// @param keyspace the one that the call selects, which owns a chosen key
  /// @throws ConcordException if the keys are invalid
  KeyedCommit(CommitRequest received, @Nullable IdempotencyKey header, String keyspace) {
    this.keyspace = keyspace;
    chosen = header != null && header.isChosen() ? header : null;
    if (received.getOfBlock() && chosen == null) {
      throw IdempotencyKey.invalid("a transaction needs a key that the application has chosen");
    } else if (!received.getResult().isEmpty() && !received.getOfBlock()) {
      throw IdempotencyKey.invalid("only a commit with of_block and a chosen key stores a result");
    } else if (received.getResult().size() > CommitKey.MAX_RESULT_BYTES) {
      var code = ErrorCode.REQUEST_TOO_LARGE;
      throw new ConcordException(
          code,
          "%s: the result of a transaction has %d bytes, and %d are allowed"
              .formatted(code.message(), received.getResult().size(), CommitKey.MAX_RESULT_BYTES));
    } else if (header != null && chosen == null) {
      var slot = ByteStrings.of(header.name());
      int age = (int) Math.min(header.ageMillis(), Integer.MAX_VALUE);
      request =
          received.toBuilder()
              .setIdempotencyKey(slot)
              .setResent(true)
              .setAgeMillis(Math.max(age, 0))
              .build();
    } else if (chosen != null && received.getIdempotencyKey().isEmpty()) {
      request =
          received.toBuilder().setIdempotencyKey(ByteStrings.of(StoreGateway.newKey())).build();
    } else {
      request = received;
    }
    if (request.getIdempotencyKey().size()
        != io.concordkv.node.transaction.CommitRequest.KEY_BYTES) {
      throw new ConcordException(ErrorCode.BAD_IDEMPOTENCY_KEY);
    }
  }

  /// The keyspaces whose users the commit needs.
  List<String> keyspaces(CommitParts parts) {
    if (request.getOfBlock()) {
      parts.include(keyspace);
    }
    var names = new ArrayList<>(parts.keyspaces());
    if (chosen != null && !names.contains(keyspace)) {
      names.add(keyspace);
    }
    return names;
  }

  /// Passes the key for the node to `then`, after a binding if the commit needs one. `then` also
  /// gets the reply that it must complete instead of `reply`.
  void resolve(
      CommitParts parts,
      Map<String, Principal> users,
      HostedKeyspaces keyspaces,
      KeyspaceCalls calls,
      Reply<CommitOutcome> reply,
      BiConsumer<Bytes, Reply<CommitOutcome>> then) {
    var random = ByteStrings.of(request.getIdempotencyKey());
    int fingerprint = request.getOfBlock() ? CommitKey.BLOCK : fingerprint(users);
    if (chosen == null) {
      then.accept(new CommitKey(random, fingerprint, null).encode(), reply);
      return;
    }
    boolean local = parts.keyspaces().equals(List.of(keyspace));
    var owner = keyspaces.map().keyspace(keyspace);
    if (owner == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    var buckets = new HashBuckets(owner.partitioning());
    boolean placed = local && owner.partitioning().placesKeys();
    // A single add needs no setting `transactions`, so no other shard may coordinate it.
    var add =
        placed && isSingleAdd()
            ? new KeyBinding(buckets, chosen, parts.adds().getFirst().put())
            : null;
    boolean atHome = request.getOfBlock() || (placed && add == null);
    boolean binds = !atHome && (add == null ? !local || owner.isSharded() : add.isNeeded());
    var user = users.getOrDefault(keyspace, Principal.NOBODY).name();
    // Another keyspace may have a user of the same name.
    var id = WriteId.chosen(binds && !local ? keyspace + "/" + user : user, chosen.name(), binds);
    var claim =
        new CommitKey.Claim(
            id,
            atHome ? keyspaces.id(keyspace) : 0,
            buckets.homeBucket(chosen.name()),
            request.getWritesCount() > 0,
            ByteStrings.of(request.getResult()));
    var key = new CommitKey(random, fingerprint, claim).encode();
    if (binds) {
      boolean resent = request.getResent() || chosen.ageMillis() != IdempotencyKey.FIRST;
      new BoundWrite(calls, keyspace, chosen, add == null ? fingerprint : add.fingerprint(), resent)
          .run(
              reply,
              outcome -> claim.writes() && !(outcome instanceof CommitOutcome.Failed),
              bound -> then.accept(key, bound));
    } else {
      then.accept(key, reply);
    }
  }

  private boolean isSingleAdd() {
    return !request.getOfBlock()
        && request.getValidateCount() + request.getConditionsCount() == 0
        && request.getWritesCount() == 1
        && (request.getWrites(0).hasAdd() || request.getWrites(0).hasExpiringAdd());
  }

  /// Only a client that asks for it gets an earlier result. Others would take it for a conflict.
  ///
  /// A client resends the same commit, which may have been applied. If its fingerprint differs,
  /// authentication was turned on or off meanwhile.
  Reply<CommitOutcome> adapt(Reply<CommitOutcome> reply) {
    return new RequestStep<>(
        reply,
        outcome -> {
          if (outcome instanceof CommitOutcome.Repeated && !request.getWantsEarlierResult()) {
            reply.failed(new ConcordException(ErrorCode.ALREADY_COMMITTED));
          } else {
            reply.done(outcome);
          }
        },
        error ->
            reply.failed(
                error.code() == ErrorCode.IDEMPOTENCY_KEY_REUSED
                        && request.getResent()
                        && chosen == null
                    ? new ConcordException(ErrorCode.OUTCOME_FORGOTTEN)
                    : error));
  }

  private int fingerprint(Map<String, Principal> users) {
    var content =
        CommitRequest.newBuilder()
            .addAllValidate(request.getValidateList())
            .addAllConditions(request.getConditionsList())
            .addAllWrites(request.getWritesList())
            .build();
    var out = new ByteWriter(content.getSerializedSize() + 64);
    new TreeMap<>(users).values().forEach(user -> out.text(user.name()));
    return WriteKey.fingerprint(out.raw(Bytes.wrap(content.toByteArray())).crc(0));
  }
}
