/// The management of the rules for values.
@NullMarked
package io.concordkv.client.validation;

import org.jspecify.annotations.NullMarked;
