@NullMarked
package io.concordkv.tls;

import org.jspecify.annotations.NullMarked;
