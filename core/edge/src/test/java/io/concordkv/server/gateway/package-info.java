@NullMarked
package io.concordkv.server.gateway;

import org.jspecify.annotations.NullMarked;
