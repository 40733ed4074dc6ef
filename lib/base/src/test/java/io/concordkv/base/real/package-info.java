@NullMarked
package io.concordkv.base.real;

import org.jspecify.annotations.NullMarked;
