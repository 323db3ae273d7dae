/** These settings apply to all parts of a Pageserver. */
@NullMarked
package io.spg99.pageserver.settings;

import org.jspecify.annotations.NullMarked;
