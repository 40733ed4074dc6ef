/// The calls of `Inspection` that browse a keyspace: its folders and keys, and their versions.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection.keys;

import org.jspecify.annotations.NullMarked;
