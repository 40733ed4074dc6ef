/// The concepts that all copies of a cluster share: backups, restores and standby clusters.
///
/// | name | meaning |
/// |---|---|
/// | journal | the commands that changed the data of a shard, as records |
/// | position | the number of a record, from 1. It is equal in all copies of the shard |
/// | base | the data of a shard at one position |
/// | destination | the repository or cluster that receives a copy |
/// | needs | the positions of other shards on which an item depends |
/// | cut | a position for each shard, such that it contains the needs of all its items |
/// | survey | the catalog and then the positions, both read after an item. They cover its needs |
///
/// All shard ids are those of the source. All calls and their completions run on one event loop.
///
/// This package is internal.
@NullMarked
package io.concordkv.backup.journal;

import org.jspecify.annotations.NullMarked;
