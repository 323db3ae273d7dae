/** The Helm chart: as Helm renders it, as the control plane of Kubernetes takes it, and as its pods run. */
@NullMarked
package io.spg99.tests.deployment.kubernetes;

import org.jspecify.annotations.NullMarked;
