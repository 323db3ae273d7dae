/** What holds for the tests of every module. docs/internals/testing.md describes the tiers. */
@NullMarked
package io.spg99.testrules;

import org.jspecify.annotations.NullMarked;
