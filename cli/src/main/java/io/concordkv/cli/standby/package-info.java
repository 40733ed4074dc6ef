/// The command `concord standby`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.standby;

import org.jspecify.annotations.NullMarked;
