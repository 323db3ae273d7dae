/**
 * Encodes and decodes PostgreSQL's frontend/backend protocol 3, tracks the requests that are in flight, and scans SQL
 * text for its effects on a session. These classes do no I/O and use no channels.
 */
@NullMarked
package io.spg99.pgwire;

import org.jspecify.annotations.NullMarked;
