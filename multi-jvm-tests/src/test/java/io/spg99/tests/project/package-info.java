/** Tests of the project itself: its architecture, its manual and its help pages. */
@NullMarked
package io.spg99.tests.project;

import org.jspecify.annotations.NullMarked;
