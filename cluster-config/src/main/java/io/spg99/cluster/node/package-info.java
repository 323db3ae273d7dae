/**
 * One member of the platform. By job, begin with {@code Node} (roles),
 * {@code NodeRegistry} (the list of nodes), {@code CertificateRegistry} (certificates) and {@code SettingsFile}
 * (settings). The messages between nodes cannot leave this package, because they travel under their class names.
 */
@NullMarked
package io.spg99.cluster.node;

import org.jspecify.annotations.NullMarked;
