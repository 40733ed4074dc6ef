/// Commands that measure whether a cluster is fast enough.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.check;

import org.jspecify.annotations.NullMarked;
