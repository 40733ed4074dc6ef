/// The files that identify and lock the directory of a store, and the small files with a checksum.
///
/// This package is internal.
@NullMarked
package io.concordkv.embedded.files;

import org.jspecify.annotations.NullMarked;
