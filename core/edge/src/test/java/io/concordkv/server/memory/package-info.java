@NullMarked
package io.concordkv.server.memory;

import org.jspecify.annotations.NullMarked;
