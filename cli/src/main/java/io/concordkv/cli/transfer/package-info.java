/// The commands `import` and `export`.
@NullMarked
package io.concordkv.cli.transfer;

import org.jspecify.annotations.NullMarked;
