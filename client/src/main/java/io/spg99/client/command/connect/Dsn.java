package io.spg99.client.command.connect;

import io.spg99.base.text.Quoting;
import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.postgres.Endpoint;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The connection details of one database, in the forms that programs need.
 *
 * @param ca the Gateway's certificate authority, if it is on this machine
 * @param serverName the TLS server name that selects the certificate from that authority; empty if any name does
 * @param gateways present if the forms list all Gateways in place of {@code host} and {@code port}
 */
public record Dsn(
        String uri,
        String host,
        int port,
        String user,
        String password,
        String database,
        Optional<Path> ca,
        String serverName,
        Optional<GatewayList> gateways) {

    /** The forms that name the CA's file on this machine. */
    private static final List<String> FOR_THIS_MACHINE = List.of("uri", "env");

    /** The forms that node-postgres may be given. */
    private static final List<String> FOR_ANY_DRIVER = List.of("uri", "env", "k8s-secret");

    public static Command command() {
        return LoginsCommand.withOptions(Command.of(
                                "dsn",
                                "TENANT/DB",
                                "Print the connection string of a database, with its password.",
                                Dsn::print)
                        .option("--as uri|env|jdbc|node|python|go|pgpass|k8s-secret", "The format (default: uri).")
                        .option("--read", "Print the connection string of the read replicas.")
                        .option("--all-gateways", "List every Gateway, with timeouts that skip one that has failed.")
                        .option(
                                DsnAuthority.OPTION + " FILE",
                                "The file of the CA on the application's machine, or none."))
                .examples(
                        "acme/shop",
                        "acme/shop --as jdbc",
                        "acme/shop --all-gateways",
                        "acme/shop --expires 1h --read-only");
    }

    /** @throws Failure if there is no such database */
    public static Dsn of(Call call) {
        DatabaseName name = call.database();
        return parse(call, name, credentials(call, name), Optional.empty());
    }

    /** Takes one request less than {@link #of}, for a database that is known to exist. */
    public static Dsn ofOwn(Call call, DatabaseName name) {
        return parse(call, name, ownCredentials(call, name), Optional.empty());
    }

    /** Returns a DSN with the tenant's password, also for a branch. */
    public static Dsn ofTenant(Call call, DatabaseName name) {
        return parse(call, name, tenantCredentials(call, name), Optional.empty());
    }

    /** The usual login of a limited key could end during an import or an export, although the key lasts longer. */
    public static Dsn forTransfer(Call call, DatabaseName name) {
        Json usual = credentials(call, name);
        Json credentials = usual.has("login")
                ? call.api().post(name.path() + "/logins", Json.object().with("expires_in", "7d"))
                : usual;
        return parse(call, name, credentials, Optional.empty());
    }

    /**
     * A branch has a password of its own, and a limited key gets a login for one database. The tenant's password is
     * used only for a database that does not exist yet.
     */
    private static Json credentials(Call call, DatabaseName name) {
        return describe(call, name).isPresent() ? ownCredentials(call, name) : tenantCredentials(call, name);
    }

    private static Json ownCredentials(Call call, DatabaseName name) {
        return call.api().get(name.path() + "/credentials");
    }

    private static Json tenantCredentials(Call call, DatabaseName name) {
        Json credentials = call.api().get(Api.path("v2", "tenants", name.tenant(), "credentials"));
        return credentials.with("dsn", credentials.text("dsn_template").replace("{database}", name.database()));
    }

    private static Dsn parse(Call call, DatabaseName name, Json credentials, Optional<GatewayList> gateways) {
        String uri = credentials.text("dsn");
        URI parts = URI.create(uri);
        String[] login = String.valueOf(parts.getUserInfo()).split(":", 2);
        if (parts.getHost() == null || login.length != 2) {
            throw Failure.failed("the server gave no usable connection string for " + name);
        }
        return new Dsn(
                gateways.map(all -> "postgres://%s@%s%s?%s&%s"
                                .formatted(
                                        parts.getRawUserInfo(),
                                        all.authority(),
                                        parts.getRawPath(),
                                        parts.getRawQuery(),
                                        GatewayList.LIBPQ))
                        .orElse(uri),
                parts.getHost(),
                parts.getPort() < 0 ? 5432 : parts.getPort(),
                login[0],
                login[1],
                name.database(),
                call.api().server().ca(),
                credentials.text("platform_server_name"),
                gateways);
    }

    /** Returns empty for a database that the first login will create. */
    static Optional<Json> describe(Call call, DatabaseName name) {
        return name.database().matches("postgres|template1")
                ? call.api().find(name.path())
                : Optional.of(call.api().get(name.path()));
    }

    private static void print(Call call) {
        String form = call.value("--as").orElse("uri");
        boolean allGateways = call.has("--all-gateways");
        if (allGateways && form.equals("node")) {
            throw Failure.wrongCall("node-postgres cannot connect to a list of hosts: leave out --all-gateways,"
                    + " and put the Gateways behind one name");
        }
        DatabaseName name = call.database();
        Optional<Json> asked = LoginsCommand.createIfAsked(call);
        Json credentials = asked.orElseGet(() -> allGateways ? ownCredentials(call, name) : credentials(call, name));
        Optional<Json> login =
                asked.or(() -> Optional.of(credentials.get("login")).filter(Json::isObject));
        Optional<GatewayList> gateways = allGateways ? Optional.of(GatewayList.of(credentials)) : Optional.empty();
        Dsn dsn = parse(call, name, credentials, gateways);
        if (allGateways && !dsn.serverName.isEmpty()) {
            call.say("The Gateways show the operator's certificate. With sslmode=verify-full, it must name each"
                    + " of these hosts.");
        }
        if (call.has("--read")) {
            dsn = dsn.ofReplicas();
            if (call.api().get(name.path()).isNull("read_dsn")) {
                call.say("%s has no replicas, so its writer serves this connection string in read-only mode."
                                .formatted(name)
                        + " 'spg99 db set %s --replicas 1' allows one.".formatted(name));
            }
        }
        DsnAuthority authority = DsnAuthority.of(call, dsn, call.value(DsnAuthority.OPTION));
        DsnAuthority ofForm = FOR_THIS_MACHINE.contains(form) ? authority : authority.onlyIfChosen();
        String text = form.equals("node")
                ? dsn.node(call.api(), ofForm)
                : dsn.naming(ofForm).as(form, new DatabaseName(name.tenant(), dsn.database));
        if (FOR_ANY_DRIVER.contains(form)
                && dsn.gateways.isEmpty()
                && call.output().isTable()) {
            ofForm.advice(call.api().server(), call.caller().terminal().isPresent())
                    .ifPresent(call::say);
        }
        Json json = Json.object()
                .with("host", dsn.host)
                .with("port", dsn.port)
                .with("user", dsn.user)
                .with("password", dsn.password)
                .with("database", dsn.database)
                .with("uri", authority.addTo(dsn.uri))
                .with("as", form)
                .with("text", text);
        login.ifPresent(made -> {
            json.with("login_id", made.text("id"))
                    .with("sql", made.text("sql"))
                    .with("expires_at", made.text("expires_at"));
            // A script may join both outputs.
            if (call.output().isTable() && call.caller().terminal().isPresent()) {
                call.say("This login ends at %s. 'spg99 logins %s --revoke %s' ends it sooner."
                        .formatted(made.text("expires_at"), name, made.text("id")));
            }
        });
        call.output().text(text, json);
    }

    /** Returns the URI as {@code spg99 dsn} prints it. */
    public String printedUri(Call call) {
        return DsnAuthority.of(call, this, Optional.empty()).addTo(uri);
    }

    private Dsn naming(DsnAuthority authority) {
        return new Dsn(authority.addTo(uri), host, port, user, password, database, ca, serverName, gateways);
    }

    private Dsn ofReplicas() {
        String read = database + ".read";
        return new Dsn(
                uri.replace("/" + database + "?", "/" + read + "?"),
                host,
                port,
                user,
                password,
                read,
                ca,
                serverName,
                gateways);
    }

    private String as(String form, DatabaseName name) {
        return switch (form) {
            case "env" -> environment().map(pair -> pair + "\n").collect(Collectors.joining());
            case "jdbc" -> jdbc();
            case "python" -> """
                    import psycopg

                    with psycopg.connect("%s") as connection:
                        print(connection.execute("SELECT 1").fetchone())
                    """.formatted(uri);
            case "go" -> """
                    package main

                    import (
                    	"context"
                    	"fmt"

                    	"github.com/jackc/pgx/v5"
                    )

                    func main() {
                    	connection, err := pgx.Connect(context.Background(), "%s")
                    	if err != nil {
                    		panic(err)
                    	}
                    	var one int
                    	fmt.Println(connection.QueryRow(context.Background(), "SELECT 1").Scan(&one), one)
                    }
                    """.formatted(uri.replace(GatewayList.LIBPQ, GatewayList.PGX));
            case "pgpass" ->
                gateways.map(all -> all.addresses().stream()
                                .map(address -> pgpass(GatewayList.host(address), GatewayList.port(address)))
                                .collect(Collectors.joining("\n")))
                        .orElseGet(() -> pgpass(host, "" + port));
            case "k8s-secret" -> secret(name);
            default -> uri;
        };
    }

    public String jdbc() {
        return "jdbc:postgresql://%s/%s?user=%s&password=%s&sslmode=require%s"
                .formatted(
                        gateways.map(GatewayList::authority).orElse(host + ":" + port),
                        database,
                        user,
                        URLEncoder.encode(password, StandardCharsets.UTF_8),
                        gateways.isPresent() ? "&" + GatewayList.JDBC : "");
    }

    private String pgpass(String gatewayHost, String gatewayPort) {
        return Stream.of(gatewayHost, gatewayPort, database, user, password)
                .map(part -> part.replace("\\", "\\\\").replace(":", "\\:"))
                .collect(Collectors.joining(":"));
    }

    /** Without a chosen file, the CA is part of the program, which then checks the certificate on any machine. */
    private String node(Api api, DsnAuthority authority) {
        boolean hasCa = authority.isOfPlatform() && authority.file().isEmpty();
        String url = hasCa
                ? uri.replace("?sslmode=require", "")
                : authority.addTo(uri.replace("sslmode=require", "sslmode=verify-full"));
        String tls = hasCa ? "\n  ssl: { ca: `%s` },".formatted(certificates(api)) : "";
        return """
                import pg from "pg";

                const client = new pg.Client({
                  connectionString: "%s",%s
                });
                await client.connect();
                console.log((await client.query("SELECT 1")).rows);
                await client.end();
                """.formatted(url, tls);
    }

    /** The text goes into a program, so it may have only the characters of PEM. */
    private static String certificates(Api api) {
        Api.Answer answer = api.send("GET", "/v2/ca.crt", "");
        if (answer.status() != 200 || !answer.text().matches("-----BEGIN [A-Za-z0-9+/= \\r\\n-]+")) {
            throw Failure.failed("the server gave no certificate of its CA: name the file with " + DsnAuthority.OPTION);
        }
        return answer.text().strip();
    }

    private String secret(DatabaseName name) {
        String values = Stream.concat(Stream.of("DATABASE_URL=" + uri), variables())
                .map(pair -> pair.split("=", 2))
                .map(pair -> "  %s: %s%n".formatted(pair[0], Quoting.backslashed(pair[1])))
                .collect(Collectors.joining());
        return """
                apiVersion: v1
                kind: Secret
                metadata:
                  name: %s
                type: Opaque
                stringData:
                """.formatted(name.toString()
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9]+", "-")
                        .replaceAll("^-|-$", ""))
                + values;
    }

    /** The environment variables that libpq, and so every PostgreSQL client program, reads. */
    public Stream<String> variables() {
        return Stream.concat(
                gateways.map(GatewayList::variables).orElseGet(() -> Stream.of("PGHOST=" + host, "PGPORT=" + port)),
                Stream.of("PGUSER=" + user, "PGPASSWORD=" + password, "PGDATABASE=" + database, "PGSSLMODE=require"));
    }

    private Stream<String> environment() {
        return Stream.concat(variables(), Stream.of("DATABASE_URL=" + uri))
                .map(pair -> pair.split("=", 2))
                .map(pair -> pair[0] + "=" + (pair[1].matches("[\\w.,:\\[\\]-]*") ? pair[1] : Quoting.shell(pair[1])));
    }

    /**
     * Returns a shell script that executes {@code program}, with the password in the environment and in no argument.
     * The launcher runs it, so no JVM stays alive during a session and Ctrl-C reaches only the program. The launcher
     * can name programs that prepare the process in {@code spg99_wrappers}.
     */
    String script(String program, List<String> arguments) {
        Stream<String> checked = ca.map(
                        file -> Stream.concat(Stream.of("PGSSLMODE=verify-ca", "PGSSLROOTCERT=" + file), namedHost()))
                .orElse(Stream.empty());
        String environment = Stream.concat(variables(), checked)
                .map(pair -> "export " + Quoting.shell(pair) + "\n")
                .collect(Collectors.joining());
        // These two variables would override the host.
        return SCRIPT + "unset PGHOSTADDR PGSERVICE\n" + environment + "exec ${spg99_wrappers-} "
                + Stream.concat(Stream.of(program), arguments.stream())
                        .map(Quoting::shell)
                        .collect(Collectors.joining(" "))
                + "\n";
    }

    public Endpoint unverifiedEndpoint() {
        return new Endpoint(Map.of(
                "host",
                host.replaceAll("[\\[\\]]", ""),
                "port",
                "" + port,
                "dbname",
                database,
                "user",
                user,
                "password",
                password,
                "sslmode",
                "require"));
    }

    /** Returns the owner's login for an import or an export. It verifies the Gateway if the CA is on this machine. */
    public Endpoint endpoint() {
        Endpoint endpoint = unverifiedEndpoint();
        if (ca.isEmpty()) {
            return endpoint;
        }
        Endpoint verified = endpoint.with("sslmode", "verify-ca")
                .with("sslrootcert", ca.get().toAbsolutePath().toString());
        return serverName.isEmpty()
                ? verified
                : verified.with("host", serverName).with("hostaddr", addresses().getFirst());
    }

    /** libpq sends PGHOST as the TLS server name, and connects to PGHOSTADDR. */
    private Stream<String> namedHost() {
        if (serverName.isEmpty()) {
            return Stream.empty();
        }
        List<String> addresses = addresses();
        return Stream.of(
                "PGHOST=" + String.join(",", Collections.nCopies(addresses.size(), serverName)),
                "PGHOSTADDR=" + String.join(",", addresses));
    }

    private List<String> addresses() {
        try {
            return Stream.of(InetAddress.getAllByName(host))
                    .map(InetAddress::getHostAddress)
                    .toList();
        } catch (UnknownHostException e) {
            throw Failure.unavailable("the Gateway's host %s does not exist".formatted(host));
        }
    }

    /** The launcher tells a script from a help page by this first line. */
    private static final String SCRIPT = "# spg99 runs this\n";
}
