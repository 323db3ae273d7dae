/**
 * Holds the framework of the HTTP API. It accepts connections, finds the route of a request, reads its query and body,
 * and prints answers and errors. It knows no feature: each feature has a {@code *Routes} class in its own package, and
 * {@code control.wiring} assembles them.
 */
@NullMarked
package io.spg99.control.http;

import org.jspecify.annotations.NullMarked;
