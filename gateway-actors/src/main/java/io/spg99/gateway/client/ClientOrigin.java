package io.spg99.gateway.client;

import io.spg99.base.text.Quoting;
import java.util.regex.Pattern;

/**
 * The role, address and application of a client, by which an owner recognizes the program. The client chooses its
 * role's name and its {@code application_name}, so both are shortened and freed of characters that a terminal or a
 * log's reader would obey.
 *
 * @param address the client's IP address
 */
public record ClientOrigin(String role, String address, String applicationName) {

    /** The wake for a client with this {@code application_name} comes after those of customers. */
    public static final String BACKGROUND_APPLICATION = "spg99 each";

    /** PostgreSQL keeps as many bytes of a name. */
    private static final int LONGEST = 63;

    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    public ClientOrigin {
        role = printable(role);
        applicationName = printable(applicationName);
    }

    private static String printable(String text) {
        return UNPRINTABLE
                .matcher(text.substring(0, Math.min(text.length(), LONGEST)))
                .replaceAll("?");
    }

    public boolean isOfPlatform() {
        return PlatformSessions.haveName(applicationName);
    }

    public boolean wakesInBackground() {
        return applicationName.equals(BACKGROUND_APPLICATION);
    }

    /** Returns a phrase such as {@code role "web" from 10.0.0.7, application_name "cron"}. */
    public String describe() {
        String name = applicationName.isEmpty() ? "" : ", application_name " + Quoting.backslashed(applicationName);
        return "role " + Quoting.backslashed(role) + " from " + address + name;
    }
}
