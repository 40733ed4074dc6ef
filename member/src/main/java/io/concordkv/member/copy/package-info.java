/// The connection of a copy job to a cluster in other processes.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.copy;

import org.jspecify.annotations.NullMarked;
