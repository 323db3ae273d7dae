/** The certificates with which the platform's parts know each other. */
@NullMarked
package io.spg99.base.tls;

import org.jspecify.annotations.NullMarked;
