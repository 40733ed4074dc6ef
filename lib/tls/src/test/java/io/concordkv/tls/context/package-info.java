@NullMarked
package io.concordkv.tls.context;

import org.jspecify.annotations.NullMarked;
