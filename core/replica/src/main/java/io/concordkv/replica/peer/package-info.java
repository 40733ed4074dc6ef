/// The contact with each other node, once for all groups: its liveness, and the heartbeats to it.
///
/// This package is internal.
@NullMarked
package io.concordkv.replica.peer;

import org.jspecify.annotations.NullMarked;
