@NullMarked
package io.concordkv.node.control;

import org.jspecify.annotations.NullMarked;
