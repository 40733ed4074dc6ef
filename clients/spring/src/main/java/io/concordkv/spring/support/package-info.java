/// Parts that the features share. They are not for applications.
@NullMarked
package io.concordkv.spring.support;

import org.jspecify.annotations.NullMarked;
