/** This package keeps one child actor for each timeline in use. The Safekeeper and the Pageserver both use it. */
@NullMarked
package io.spg99.storage.timeline;

import org.jspecify.annotations.NullMarked;
