/**
 * This package writes files so that they survive a crash, copies and deletes directory trees, and measures disks. It
 * also reads packaged resources, and locates the cache of prepared files.
 */
@NullMarked
package io.spg99.base.file;

import org.jspecify.annotations.NullMarked;
