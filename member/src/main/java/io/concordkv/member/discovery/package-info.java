/// Finds the first members of a new cluster: in its settings, in DNS, or in another cluster.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.discovery;

import org.jspecify.annotations.NullMarked;
