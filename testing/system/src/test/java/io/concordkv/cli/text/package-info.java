@NullMarked
package io.concordkv.cli.text;

import org.jspecify.annotations.NullMarked;
