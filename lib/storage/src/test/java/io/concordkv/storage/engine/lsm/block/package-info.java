@NullMarked
package io.concordkv.storage.engine.lsm.block;

import org.jspecify.annotations.NullMarked;
