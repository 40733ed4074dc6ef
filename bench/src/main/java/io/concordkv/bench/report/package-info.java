/// The figures of the load program, and their tables.
@NullMarked
package io.concordkv.bench.report;

import org.jspecify.annotations.NullMarked;
