/// Locks and leader elections for Spring Integration.
@NullMarked
package io.concordkv.spring.coordination;

import org.jspecify.annotations.NullMarked;
