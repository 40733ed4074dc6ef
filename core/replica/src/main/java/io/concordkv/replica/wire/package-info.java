/// The codecs of replication: messages of Raft, log records of a group, and snapshot streams. The
/// formats are in docs/formats/message.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.replica.wire;

import org.jspecify.annotations.NullMarked;
