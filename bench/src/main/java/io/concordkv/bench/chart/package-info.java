/// Draws the chart of the README from the output of a benchmark.
@NullMarked
package io.concordkv.bench.chart;

import org.jspecify.annotations.NullMarked;
