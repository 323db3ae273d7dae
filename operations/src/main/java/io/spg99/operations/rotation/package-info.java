/**
 * Rotates the master key and the CA. The key files of the nodes are the only state of a rotation. Each node reports
 * them and applies steps to them ({@code KeyHolder}). Any control node can coordinate ({@code RotationCoordinator}),
 * because the next steps are a function of those reports ({@code MasterKeyPlan}, {@code CaPlan}).
 */
@NullMarked
package io.spg99.operations.rotation;

import org.jspecify.annotations.NullMarked;
