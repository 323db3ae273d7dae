/**
 * Decides whether a database's history may be used, or its timeline replaced. Callers collect {@link PreflightFact
 * facts}, and {@link Preflight} decides.
 */
@NullMarked
package io.spg99.lifecycle.preflight;

import org.jspecify.annotations.NullMarked;
