/// Registration and discovery of services for Spring Cloud.
@NullMarked
package io.concordkv.spring.discovery;

import org.jspecify.annotations.NullMarked;
