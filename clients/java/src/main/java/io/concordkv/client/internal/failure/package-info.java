/// The causes of failures, and their texts for users.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.failure;

import org.jspecify.annotations.NullMarked;
