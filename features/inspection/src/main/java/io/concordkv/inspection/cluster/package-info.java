/// The description of members and shards, the findings that follow from it, and the session of a
/// caller.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection.cluster;

import org.jspecify.annotations.NullMarked;
