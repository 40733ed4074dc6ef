/// The command `transaction`: transactions over several keyspaces.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.transaction;

import org.jspecify.annotations.NullMarked;
