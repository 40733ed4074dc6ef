/// The command `concord index`: declarations, searches and aggregations.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.index;

import org.jspecify.annotations.NullMarked;
