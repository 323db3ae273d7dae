package io.spg99.client.postgres;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads a connection string in either of libpq's forms, or in that of .NET. An error never repeats the text, which has
 * a password.
 */
final class DsnText {

    private static final Pattern SCHEME = Pattern.compile("(?:jdbc:)?postgres(?:ql)?(?:\\+\\w+)?://");
    private static final Pattern FIRST_KEY = Pattern.compile(
            "(?:host|hostaddr|port|dbname|user|password|passfile|service|options|ssl\\w+|connect_timeout)\\s*=");
    private static final Pattern KEY = Pattern.compile("\\s*(\\w+)\\s*=\\s*");
    private static final Pattern HOST = Pattern.compile("(?:\\[([^\\]]*)]|([^:\\[\\]]*))(?::(\\d*))?");

    /** A URI without a user part, in which only a parameter has an at sign. */
    private static final Pattern AT_SIGN_IN_PARAMETER = Pattern.compile("[^@:/?]*(?::\\d+)?(?:/[^@?]*)?\\?\\w+=.*");

    private DsnText() {}

    static boolean isDsn(String text) {
        String bare = PastedDsn.unwrap(text);
        return SCHEME.matcher(bare).lookingAt()
                || FIRST_KEY.matcher(bare).lookingAt()
                || PastedDsn.isDotNet(bare)
                || PastedDsn.isCommand(bare);
    }

    /** Returns libpq's parameters, without those that are empty. */
    static Map<String, String> parse(String dsn) {
        String text = PastedDsn.unwrap(dsn);
        Matcher scheme = SCHEME.matcher(text);
        Map<String, String> parameters;
        if (scheme.lookingAt()) {
            parameters = uri(text.substring(scheme.end()));
        } else if (PastedDsn.isCommand(text)) {
            parameters = PastedDsn.command(text);
        } else {
            parameters = PastedDsn.isDotNet(text) ? PastedDsn.dotNet(text) : pairs(text);
        }
        parameters.values().removeIf(String::isEmpty);
        return parameters;
    }

    private static Map<String, String> uri(String text) {
        Map<String, String> parameters = new LinkedHashMap<>();
        int at = endOfUser(text);
        if (at >= 0) {
            String[] login = text.substring(0, at).split(":", 2);
            parameters.put("user", decode(login[0]));
            parameters.put("password", login.length > 1 ? decode(login[1]) : "");
        }
        String[] placeAndQuery = text.substring(at + 1).split("\\?", 2);
        String[] hostsAndDatabase = placeAndQuery[0].split("/", 2);
        hosts(hostsAndDatabase[0], parameters);
        parameters.put("dbname", hostsAndDatabase.length > 1 ? decode(hostsAndDatabase[1]) : "");
        for (String pair : placeAndQuery.length > 1 ? placeAndQuery[1].split("&", -1) : new String[0]) {
            String[] parts = pair.split("=", 2);
            if (parts.length == 2) {
                parameters.put(decode(parts[0]), decode(parts[1]));
            }
        }
        if ("true".equals(parameters.remove("ssl"))) {
            parameters.putIfAbsent("sslmode", "require");
        }
        return parameters;
    }

    /** People paste passwords into a URI without encoding them, so a password may contain @, / and ?. */
    private static int endOfUser(String text) {
        int first = text.indexOf('@');
        if (first < 0 || AT_SIGN_IN_PARAMETER.matcher(text).matches()) {
            return -1;
        }
        Matcher query = Pattern.compile("\\?\\w+=").matcher(text);
        return text.lastIndexOf('@', query.find(first) ? query.start() : text.length());
    }

    private static void hosts(String text, Map<String, String> parameters) {
        List<String> hosts = new ArrayList<>();
        List<String> ports = new ArrayList<>();
        for (String address : text.split(",", -1)) {
            Matcher parts = HOST.matcher(address);
            if (!parts.matches()) {
                throw malformed("its host or port is not valid");
            }
            hosts.add(decode(parts.group(1) == null ? parts.group(2) : parts.group(1)));
            ports.add(parts.group(3) == null ? "" : parts.group(3));
        }
        parameters.put("host", String.join(",", hosts));
        parameters.put("port", String.join(",", ports));
    }

    /** A percent sign without two hexadecimal digits stays, and so does a plus sign. */
    private static String decode(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream decoded = new ByteArrayOutputStream();
        int i = 0;
        while (i < bytes.length) {
            boolean encoded = bytes[i] == '%'
                    && i + 2 < bytes.length
                    && HexFormat.isHexDigit(bytes[i + 1])
                    && HexFormat.isHexDigit(bytes[i + 2]);
            decoded.write(
                    encoded
                            ? HexFormat.fromHexDigit(bytes[i + 1]) * 16 + HexFormat.fromHexDigit(bytes[i + 2])
                            : bytes[i]);
            i += encoded ? 3 : 1;
        }
        return decoded.toString(StandardCharsets.UTF_8);
    }

    private static Map<String, String> pairs(String text) {
        Map<String, String> parameters = new LinkedHashMap<>();
        Matcher key = KEY.matcher(text);
        int i = 0;
        while (i < text.length()) {
            if (!key.region(i, text.length()).lookingAt()) {
                throw malformed("it is neither a URI nor a list of key=value");
            }
            StringBuilder value = new StringBuilder();
            i = value(text, key.end(), value);
            parameters.put(key.group(1), value.toString());
        }
        return parameters;
    }

    /** Returns the position after the value. */
    private static int value(String text, int start, StringBuilder value) {
        boolean quoted = text.startsWith("'", start);
        int i = quoted ? start + 1 : start;
        while (i < text.length() && (quoted ? text.charAt(i) != '\'' : !Character.isWhitespace(text.charAt(i)))) {
            i += text.charAt(i) == '\\' && i + 1 < text.length() ? 1 : 0;
            value.append(text.charAt(i++));
        }
        if (quoted && i == text.length()) {
            throw malformed("a quote is not closed");
        }
        return i + 1;
    }

    static TransferFailure malformed(String why) {
        return new TransferFailure("cannot read the source's connection string, because " + why
                + "; write postgres://USER:PASSWORD@HOST:PORT/DATABASE");
    }
}
