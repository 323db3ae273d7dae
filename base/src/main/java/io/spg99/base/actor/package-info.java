/**
 * The one way to start a node-wide actor. Only modules that have Pekko themselves can use this package, so the client
 * starts without it.
 */
@NullMarked
package io.spg99.base.actor;

import org.jspecify.annotations.NullMarked;
