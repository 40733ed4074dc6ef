/// Code that the checkpoints of all engines share.
@NullMarked
package io.concordkv.storage.engine.checkpoint;

import org.jspecify.annotations.NullMarked;
