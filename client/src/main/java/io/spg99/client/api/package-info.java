/**
 * Calls the HTTP API. It finds the server and the key, sends the requests, and rewords the API's errors in the terms of
 * the command line.
 */
@NullMarked
package io.spg99.client.api;

import org.jspecify.annotations.NullMarked;
