@NullMarked
package io.concordkv.storage.compression;

import org.jspecify.annotations.NullMarked;
