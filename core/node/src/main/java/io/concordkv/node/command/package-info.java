/// The content of a shard's log: commands in their envelope, and the codec of both.
///
/// The format of the envelope is frozen (docs/formats/command.md). It has fields for sharded
/// keyspaces, so that later releases can read the logs of this one.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.command;

import org.jspecify.annotations.NullMarked;
