/// Work on the data directory of a stopped member, between a restoration and the next start.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.restoration;

import org.jspecify.annotations.NullMarked;
