/** The suite {@code control}: the lifecycle of databases, keys and the HTTP API. */
@NullMarked
package io.spg99.tests.control;

import org.jspecify.annotations.NullMarked;
