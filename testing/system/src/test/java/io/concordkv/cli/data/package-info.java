/// Tests of time series, imports, exports and sinks.
@NullMarked
package io.concordkv.cli.data;

import org.jspecify.annotations.NullMarked;
