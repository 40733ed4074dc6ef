/// The memory and the processor time of measured processes.
@NullMarked
package io.concordkv.bench.process;

import org.jspecify.annotations.NullMarked;
