@NullMarked
package io.concordkv.storage.engine.lsm.compaction;

import org.jspecify.annotations.NullMarked;
