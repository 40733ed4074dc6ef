@NullMarked
package io.concordkv.server.auth;

import org.jspecify.annotations.NullMarked;
