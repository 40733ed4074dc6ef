/// Time series: appends, ranges and measures for steps.
@NullMarked
package io.concordkv.client.series;

import org.jspecify.annotations.NullMarked;
