/// The connection of parts that need each other.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.wiring;

import org.jspecify.annotations.NullMarked;
