@NullMarked
package io.concordkv.server.call;

import org.jspecify.annotations.NullMarked;
