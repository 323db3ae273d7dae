package io.spg99.compute.sibling;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.compute.sibling.SiblingAnswer.Message;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.storage.agent.ServerLocale;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the requests of {@code spg99_databases/agent.c} and writes their answers. Each field ends with a zero byte.
 *
 * <pre>
 * request  kind, database, and a name and a value for each option
 * answer   SQLSTATE, message, detail, hint, the roles or the caller's database as JSON, and for each sibling its OID,
 *          name, size, whether SQL manages it, its owner, and its JSON object without the opening brace
 * </pre>
 *
 * The keys of the JSON objects are the columns of {@code pg_database} and {@code pg_stat_activity}, and the owner's
 * name as in {@code pg_roles}.
 */
final class RequestCodec {

    /** The library has the same limit. */
    static final int MAX_REQUEST_BYTES = 32 * 1024;

    /** The OIDs of siblings lie above those of this server, and fit into the signed integers of client programs. */
    private static final int FIRST_OID = 1 << 30;

    /** The library adds this option last, so a statement cannot name another login. */
    private static final String LOGIN_ID = "spg99.login_id";

    private static final Pattern LOGIN_FORM = Pattern.compile("[0-9a-f]{20}");

    private static final Message NO_MESSAGE = new Message("", "", "", "");

    private RequestCodec() {}

    /** Returns empty if the bytes are no request that a session may make. */
    static Optional<SiblingRequest> read(byte[] bytes, String id, String databaseId) {
        String[] fields = new String(bytes, UTF_8).split("\0", -1);
        if (fields.length < 3 || fields.length % 2 == 0 || !fields[fields.length - 1].isEmpty()) {
            return Optional.empty();
        }
        Map<String, String> options = new HashMap<>();
        for (int i = 2; i + 1 < fields.length; i += 2) {
            options.put(fields[i], fields[i + 1]);
        }
        Optional<String> login = Optional.ofNullable(options.remove(LOGIN_ID)).filter(LOGIN_FORM.asMatchPredicate());
        return Stream.of(Kind.values())
                .filter(kind -> kind != Kind.OPEN && kind.name().equalsIgnoreCase(fields[0]))
                .findFirst()
                .map(kind -> new SiblingRequest(id, databaseId, kind, fields[1], options, login));
    }

    /** @param databaseId the database that has asked; its server knows all of its columns but one */
    static byte[] write(SiblingAnswer answer, String databaseId) {
        Message message = answer.message().orElse(NO_MESSAGE);
        ObjectNode own = JsonNodeFactory.instance.objectNode();
        List<String> index = new ArrayList<>();
        Set<Integer> taken = new HashSet<>();
        for (Sibling sibling : answer.databases()) {
            if (sibling.id().equals(databaseId)) {
                own.put("datistemplate", sibling.template());
                continue;
            }
            int oid = oidOf((exists(sibling) ? sibling.id() : sibling.name()).hashCode());
            while (!taken.add(oid)) {
                oid = oidOf(oid + 1);
            }
            ObjectNode row = JsonNodeFactory.instance.objectNode();
            describe(row, sibling, oid);
            index.addAll(List.of(
                    Integer.toString(oid),
                    sibling.name(),
                    Long.toString(sibling.bytes()),
                    Boolean.toString(sibling.managed()),
                    sibling.owner().orElse(""),
                    row.toString().substring(1)));
        }
        return Stream.concat(
                        Stream.of(
                                message.sqlState(),
                                message.text(),
                                message.detail(),
                                message.hint(),
                                answer.roles().orElse(own.toString())),
                        index.stream())
                .map(field -> field.replace("\0", "") + '\0')
                .collect(Collectors.joining())
                .getBytes(UTF_8);
    }

    private static boolean exists(Sibling sibling) {
        return !sibling.id().equals(Sibling.NO_ID);
    }

    private static int oidOf(int hash) {
        return FIRST_OID + Math.floorMod(hash, FIRST_OID);
    }

    private static void describe(ObjectNode row, Sibling sibling, int oid) {
        ServerLocale locale = ServerLocale.parse(sibling.icuLocale());
        row.put("oid", oid)
                .put("datname", sibling.name())
                .put("datlocprovider", locale.provider())
                .put("datctype", locale.ctype())
                .put("datlocale", locale.ofProvider().orElse(null))
                .put("datistemplate", sibling.template())
                .put("datallowconn", sibling.allowsConnections())
                .put("dathasloginevt", false)
                .put("datconnlimit", -1)
                .putNull("datcollversion")
                .putNull("datacl");
        sibling.owner().ifPresent(name -> row.put("rolname", name));
        if (exists(sibling)) {
            row.put("datid", oid).put("pid", oid).put("backend_type", "client backend");
        }
    }
}
