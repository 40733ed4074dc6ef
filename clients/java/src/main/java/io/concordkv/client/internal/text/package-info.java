/// Converts the texts of an application without a loss.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.text;

import org.jspecify.annotations.NullMarked;
