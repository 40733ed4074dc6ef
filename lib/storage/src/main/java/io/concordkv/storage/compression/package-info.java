/// Compression with output that depends on the input alone, not on the machine.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.compression;

import org.jspecify.annotations.NullMarked;
