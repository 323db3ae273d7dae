/** The settings of a Gateway, which come from the section {@code spg99.gateway} of the configuration. */
@NullMarked
package io.spg99.gateway.settings;

import org.jspecify.annotations.NullMarked;
