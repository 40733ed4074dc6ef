/// The texts of failures that users see.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.failure;

import org.jspecify.annotations.NullMarked;
