@NullMarked
package io.concordkv.bench.chart;

import org.jspecify.annotations.NullMarked;
