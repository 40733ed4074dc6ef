/// The command `concord backup`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.backup;

import org.jspecify.annotations.NullMarked;
