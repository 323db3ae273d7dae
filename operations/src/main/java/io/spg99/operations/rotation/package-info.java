/**
 * Rotation of the master key and of the CA. The key files of the nodes are the only state of a rotation. Each node
 * reports them and applies steps to them ({@code KeyHolder}). Any control node can coordinate ({@code Coordinator}),
 * because the next steps are a function of those reports ({@code MasterKeyPlan}, {@code CaPlan}).
 */
@NullMarked
package io.spg99.operations.rotation;

import org.jspecify.annotations.NullMarked;
