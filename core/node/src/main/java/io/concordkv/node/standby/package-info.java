/// A primary cluster and its standby: following, switchover, failover and fencing.
/// docs/decisions/0024 has the reasons.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.standby;

import org.jspecify.annotations.NullMarked;
