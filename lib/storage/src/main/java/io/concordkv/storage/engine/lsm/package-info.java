/// The engine `lsm`, a log-structured merge-tree.
@NullMarked
package io.concordkv.storage.engine.lsm;

import org.jspecify.annotations.NullMarked;
