/** What the Safekeeper and the Pageserver share in keeping an actor for each timeline. */
@NullMarked
package io.spg99.storage.timeline;

import org.jspecify.annotations.NullMarked;
