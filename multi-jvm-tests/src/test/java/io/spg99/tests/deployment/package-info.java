/** The image under Docker, the Debian package under systemd and the chart under kubelets, on machines made of namespaces. */
@NullMarked
package io.spg99.tests.deployment;

import org.jspecify.annotations.NullMarked;
