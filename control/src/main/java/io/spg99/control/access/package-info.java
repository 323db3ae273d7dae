/**
 * Decides who may use the API. It has the routes for API keys, grants and people, and the sign-ins of browsers, the
 * command line and CI jobs.
 */
@NullMarked
package io.spg99.control.access;

import org.jspecify.annotations.NullMarked;
