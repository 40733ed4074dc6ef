package io.concordkv.index.service;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.index.IndexSchema;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.proto.v1.IndexDeclaration;
import java.security.SecureRandom;
import java.util.List;

/// The changes of the shard map that create, rebuild and drop the indexes of a keyspace.
record IndexDeclarations(ShardMap map, int keyspace) {
  private static final SecureRandom IDS = new SecureRandom();

  List<Declaration> all() {
    return map.declarations().of(keyspace, Declaration.Kind.INDEX);
  }

  Declaration named(String name) {
    var found = map.declarations().find(keyspace, Declaration.Kind.INDEX, name);
    if (found == null) {
      var code = ErrorCode.INDEX_NOT_FOUND;
      throw new ConcordException(
          code,
          "%s: %s. `concord index list` shows those of the keyspace"
              .formatted(code.message(), IndexSchema.quoted(name)));
    }
    return found;
  }

  ShardMapUpdate create(IndexDeclaration index) {
    var present = map.declarations().find(keyspace, Declaration.Kind.INDEX, index.getName());
    if (present != null) {
      if (!LocalIndexes.parse(present).equals(index)) {
        throw IndexSchema.badDeclaration(
            "another index has this name. Drop it, or choose another name");
      }
      return map.declarations().put(present);
    }
    if (!map.declarations().hasRoomFor(keyspace, 1, 0)) {
      throw IndexSchema.badDeclaration(
          "a cluster may have 1,024 indexes, and each counts once for each shard. Drop one");
    }
    return withNewId(index.getName(), Bytes.wrap(index.toByteArray()));
  }

  ShardMapUpdate rebuild(String name) {
    return withNewId(name, named(name).message());
  }

  ShardMapUpdate drop(String name) {
    return map.declarations().remove(named(name));
  }

  private ShardMapUpdate withNewId(String name, Bytes message) {
    return map.declarations()
        .put(new Declaration(keyspace, Declaration.Kind.INDEX, name, IDS.nextLong(), message));
  }
}
