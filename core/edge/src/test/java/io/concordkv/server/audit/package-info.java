@NullMarked
package io.concordkv.server.audit;

import org.jspecify.annotations.NullMarked;
