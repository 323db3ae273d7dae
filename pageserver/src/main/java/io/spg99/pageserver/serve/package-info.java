/** This package is the page service, through which computes read the Pageserver's cache. */
@NullMarked
package io.spg99.pageserver.serve;

import org.jspecify.annotations.NullMarked;
