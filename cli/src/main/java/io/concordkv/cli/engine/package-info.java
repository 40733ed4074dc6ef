/// The commands `concord engine`: engines, and the migration, maintenance and backup of embedded
/// stores.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.engine;

import org.jspecify.annotations.NullMarked;
