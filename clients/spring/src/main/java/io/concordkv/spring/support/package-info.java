/// Parts that the features share.
///
/// This package is internal.
@NullMarked
package io.concordkv.spring.support;

import org.jspecify.annotations.NullMarked;
