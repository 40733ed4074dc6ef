/// The starter for Spring Boot. This package has the client with its health and metrics. Each
/// package below it has one feature, which starts only if its library is present.
@NullMarked
package io.concordkv.spring;

import org.jspecify.annotations.NullMarked;
