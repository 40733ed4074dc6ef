@NullMarked
package io.concordkv.edge.auth;

import org.jspecify.annotations.NullMarked;
