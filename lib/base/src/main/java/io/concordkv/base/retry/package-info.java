/// The pauses between the attempts of an operation.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.retry;

import org.jspecify.annotations.NullMarked;
