/**
 * The one check that precedes every use of a database's history and every replacement of its timeline. Callers collect
 * {@link io.spg99.lifecycle.preflight.PreflightFact facts}, and {@link io.spg99.lifecycle.preflight.Preflight} decides.
 */
@NullMarked
package io.spg99.lifecycle.preflight;

import org.jspecify.annotations.NullMarked;
