/// The parts of JSON that writers with a fixed output share.
@NullMarked
package io.concordkv.base.json;

import org.jspecify.annotations.NullMarked;
