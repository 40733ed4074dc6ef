/// `concord shadow`: the commands, the connections and the copy of data for [io.concordkv.shadow].
///
/// The replicator is a client of both stores, so the members hold no secret of etcd and never call
/// it. All its state is in the keyspace ([io.concordkv.proto.v1.ShadowReport]).
///
/// The reasons are in docs/decisions/0033-a-client-drives-the-shadow.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.shadow;

import org.jspecify.annotations.NullMarked;
