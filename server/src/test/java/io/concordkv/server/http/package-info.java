@NullMarked
package io.concordkv.server.http;

import org.jspecify.annotations.NullMarked;
