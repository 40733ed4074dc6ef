/// The parts of JSON that writers with a fixed output share.
///
/// This package is internal.
@NullMarked
package io.concordkv.base.json;

import org.jspecify.annotations.NullMarked;
