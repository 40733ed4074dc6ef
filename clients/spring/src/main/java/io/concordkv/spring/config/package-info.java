/// Configuration from `spring.config.import=concord:PREFIX`, and its refresh.
@NullMarked
package io.concordkv.spring.config;

import org.jspecify.annotations.NullMarked;
