/// The building blocks of all formats. [ByteWriter] and [ByteReader] encode and decode values;
/// integers are big-endian, so encoded keys sort like their numbers. [Crc32c] and [Sha256] detect
/// damage.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.codec;

import org.jspecify.annotations.NullMarked;
