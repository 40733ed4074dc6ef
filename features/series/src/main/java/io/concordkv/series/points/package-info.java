/// The data of time series, without any input or output: names, selectors, keys, points and their
/// measures. `docs/formats/series.md` describes the bytes.
///
/// This package is internal.
@NullMarked
package io.concordkv.series.points;

import org.jspecify.annotations.NullMarked;
