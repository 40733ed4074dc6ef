@NullMarked
package io.concordkv.storage.engine.lsm.level;

import org.jspecify.annotations.NullMarked;
