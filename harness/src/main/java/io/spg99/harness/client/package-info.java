/** The clients with which tests and benchmarks use a platform: HTTP, events, metrics and a browser. */
@NullMarked
package io.spg99.harness.client;

import org.jspecify.annotations.NullMarked;
