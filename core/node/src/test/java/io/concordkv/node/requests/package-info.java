@NullMarked
package io.concordkv.node.requests;

import org.jspecify.annotations.NullMarked;
