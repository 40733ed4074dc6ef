/// The connection of parts: callbacks, and late binding for parts that need each other.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.wiring;

import org.jspecify.annotations.NullMarked;
