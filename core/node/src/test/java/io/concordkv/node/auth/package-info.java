@NullMarked
package io.concordkv.node.auth;

import org.jspecify.annotations.NullMarked;
