/**
 * The steps of an import, and what all kinds of source share: findings, roles, settings, jobs, the restore and the
 * verification. The sub-packages have the kinds of source, and the export.
 */
@NullMarked
package io.spg99.client.transfer;

import org.jspecify.annotations.NullMarked;
