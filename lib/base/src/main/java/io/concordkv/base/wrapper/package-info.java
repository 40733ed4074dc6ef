/// Wrappers that add one guarantee to an environment or to one of its parts: timers that end with
/// their owner, files whose loss is noticed, and a clock that is safe for deletions.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.wrapper;

import org.jspecify.annotations.NullMarked;
