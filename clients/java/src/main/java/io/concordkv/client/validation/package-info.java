/// Manages the validators that check values before they are written.
@NullMarked
package io.concordkv.client.validation;

import org.jspecify.annotations.NullMarked;
