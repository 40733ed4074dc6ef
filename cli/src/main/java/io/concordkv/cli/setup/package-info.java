/// The command `concord setup`, which an installer runs after each change of its configuration.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.setup;

import org.jspecify.annotations.NullMarked;
