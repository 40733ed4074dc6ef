/// Draws the chart of the benchmark page from the output of a benchmark.
@NullMarked
package io.concordkv.bench.chart;

import org.jspecify.annotations.NullMarked;
