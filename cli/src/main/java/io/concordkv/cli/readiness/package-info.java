/// The checklist of `concord doctor --production`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.readiness;

import org.jspecify.annotations.NullMarked;
