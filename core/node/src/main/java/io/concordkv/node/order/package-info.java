/// One order of revisions for all shards of a keyspace. docs/internals/revision-order.md has the
/// rules and their reasons.
///
/// - `Sequencer` is the leader of one more Raft group. It allocates the revisions.
/// - `SequencerCalls` gets revisions and the `RevisionTable` for all requests of a member.
/// - `ShardHorizon` tells a replica when it has all commands up to the newest revision.
/// - `RevisionOrder` connects them to the node.
/// - `RevisionMerge` sorts the events of a watch over several shards.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.order;

import org.jspecify.annotations.NullMarked;
