/// Converts the texts of an application without a loss.
@NullMarked
package io.concordkv.client.text;

import org.jspecify.annotations.NullMarked;
