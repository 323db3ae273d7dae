/** The suite {@code client}: the command line and the guides. */
@NullMarked
package io.spg99.tests.client;

import org.jspecify.annotations.NullMarked;
