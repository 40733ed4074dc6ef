@NullMarked
package io.concordkv.node.members;

import org.jspecify.annotations.NullMarked;
