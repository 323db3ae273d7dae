/** Notices that an import has stopped following its source, although no command is watching it. */
@NullMarked
package io.spg99.lifecycle.follow;

import org.jspecify.annotations.NullMarked;
