/// Time series: appending points, range queries and aggregation by time step.
@NullMarked
package io.concordkv.client.series;

import org.jspecify.annotations.NullMarked;
