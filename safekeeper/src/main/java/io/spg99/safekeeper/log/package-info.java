/**
 * This package keeps a timeline's WAL and its promise durable, in segment files and a control file. It has no actors
 * and no sockets.
 */
@NullMarked
package io.spg99.safekeeper.log;

import org.jspecify.annotations.NullMarked;
