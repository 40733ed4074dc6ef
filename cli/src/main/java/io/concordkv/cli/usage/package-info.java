/// `concord du`: the keys, bytes and history of each folder.
@NullMarked
package io.concordkv.cli.usage;

import org.jspecify.annotations.NullMarked;
