@NullMarked
package io.concordkv.cli.shadow;

import org.jspecify.annotations.NullMarked;
