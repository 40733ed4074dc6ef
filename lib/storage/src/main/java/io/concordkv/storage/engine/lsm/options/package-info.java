/// The options of the engine `lsm`, by concern.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm.options;

import org.jspecify.annotations.NullMarked;
