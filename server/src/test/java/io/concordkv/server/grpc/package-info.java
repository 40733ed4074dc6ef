@NullMarked
package io.concordkv.server.grpc;

import org.jspecify.annotations.NullMarked;
