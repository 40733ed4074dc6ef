/// Caches that all instances of an application share.
@NullMarked
package io.concordkv.spring.cache;

import org.jspecify.annotations.NullMarked;
