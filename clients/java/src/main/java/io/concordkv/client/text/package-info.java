/// Converts the texts of an application without a loss.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.text;

import org.jspecify.annotations.NullMarked;
