/// Sorted runs and their merge, shared by the engines that keep several versions of a key in
/// several places.
///
/// A [SortedRun] is a cursor over sorted keys with tombstones. A [MergingIterator] reads several
/// runs as one, newest first. This package knows neither memtables nor tables; both implement
/// [SortedRun].
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.run;

import org.jspecify.annotations.NullMarked;
