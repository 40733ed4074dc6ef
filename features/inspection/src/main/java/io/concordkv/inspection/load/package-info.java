/// The recent past of a member and its calls: load, events, slow requests and hot keys. All of it
/// is in bounded rings in memory, and ends with the process.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection.load;

import org.jspecify.annotations.NullMarked;
