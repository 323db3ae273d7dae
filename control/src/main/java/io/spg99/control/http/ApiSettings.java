package io.spg99.control.http;

import com.typesafe.config.Config;
import io.spg99.control.operation.OfferedVersions;
import io.spg99.control.operation.PostgresChoice;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.postgres.PostgresMajor;
import io.spg99.settings.DatabaseSetting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * How the API is served.
 *
 * @param host address to bind
 * @param port port to bind; 0 for any
 * @param lifecycleActions whether the API allows actions such as start and stop
 * @param idleTimeout the idle timeout of databases that are created without one; zero for never
 * @param requestTimeout a request that takes longer is answered with 503
 * @param tls empty for plain HTTP
 * @param nodeSecret if empty, no request can prove access to the node
 * @param operatorCertificate whether clients get the operator's certificate instead of the generated one
 * @param defaults the values that the operator has chosen for new databases, by the setting's name
 * @param localCa the file of the CA's certificate, if only programs on this machine can connect
 */
public record ApiSettings(
        String host,
        int port,
        boolean lifecycleActions,
        Duration idleTimeout,
        Duration requestTimeout,
        Optional<SSLContext> tls,
        Optional<NodeSecret> nodeSecret,
        boolean operatorCertificate,
        Map<String, String> defaults,
        Optional<Path> localCa) {

    public ApiSettings withTls(SSLContext context) {
        return new ApiSettings(
                host,
                port,
                lifecycleActions,
                idleTimeout,
                requestTimeout,
                Optional.of(context),
                nodeSecret,
                operatorCertificate,
                defaults,
                localCa);
    }

    public ApiSettings withNodeSecret(NodeSecret secret) {
        return new ApiSettings(
                host,
                port,
                lifecycleActions,
                idleTimeout,
                requestTimeout,
                tls,
                Optional.of(secret),
                operatorCertificate,
                defaults,
                localCa);
    }

    public ApiSettings withOperatorCertificate() {
        return new ApiSettings(
                host, port, lifecycleActions, idleTimeout, requestTimeout, tls, nodeSecret, true, defaults, localCa);
    }

    public ApiSettings withLocalCa(Path file) {
        return new ApiSettings(
                host,
                port,
                lifecycleActions,
                idleTimeout,
                requestTimeout,
                tls,
                nodeSecret,
                operatorCertificate,
                defaults,
                Optional.of(file));
    }

    /** Returns the value of a new database whose request does not name the setting. */
    public String initialValue(DatabaseSetting setting) {
        return setting == DatabaseSetting.IDLE_TIMEOUT ? IdleTimeout.format(idleTimeout) : setting.valueIn(defaults);
    }

    public PostgresMajor defaultVersion() {
        return PostgresChoice.parse(defaults.getOrDefault(PostgresChoice.VERSION, ""))
                .orElse(PostgresMajor.BUNDLED);
    }

    public boolean hasNodeSecret(HttpRequest request) {
        return nodeSecret.filter(secret -> secret.isIn(request)).isPresent();
    }

    /** Reads {@code spg99.lifecycle}. */
    public static ApiSettings from(Config root, String host, int port) {
        Config config = root.getConfig("spg99.lifecycle");
        String actions = config.getString("lifecycle-actions");
        if (!actions.equals("enabled") && !actions.equals("disabled")) {
            throw new IllegalArgumentException(
                    "spg99.lifecycle.lifecycle-actions must be enabled or disabled: actual=" + actions);
        }
        Map<String, String> defaults = new HashMap<>();
        defaults.put(PostgresChoice.VERSION, OfferedVersions.defaultIn(root).toString());
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (root.hasPath(setting.defaultPath())) {
                String text = root.getString(setting.defaultPath()).strip();
                String complaint =
                        setting.defaultPath() + " must be " + setting.type().rule(text) + ": actual=" + text;
                String value = setting.type().parse(text).orElseThrow(() -> new IllegalArgumentException(complaint));
                defaults.put(setting.field(), value);
            }
        }
        return new ApiSettings(
                host,
                port,
                actions.equals("enabled"),
                IdleTimeout.parse(DatabaseSetting.IDLE_TIMEOUT.valueIn(defaults))
                        .orElseThrow(),
                config.getDuration("request-timeout"),
                Optional.empty(),
                Optional.empty(),
                false,
                Map.copyOf(defaults),
                Optional.empty());
    }
}
