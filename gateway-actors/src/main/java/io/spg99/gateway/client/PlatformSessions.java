package io.spg99.gateway.client;

/**
 * Names the sessions that the platform opens with a tenant's login, so that nobody takes them for clients. {@code
 * spg99_support.h} has the same prefix.
 */
public final class PlatformSessions {

    private static final String PREFIX = "SPG99 platform: ";

    private PlatformSessions() {}

    /** Returns the {@code application_name} for a purpose such as {@code schema diff}. */
    public static String name(String purpose) {
        return PREFIX + purpose;
    }

    public static boolean haveName(String applicationName) {
        return applicationName.startsWith(PREFIX);
    }

    /** Returns the name under which a client is shown, which is never one of the platform's. */
    public static String ofClient(String applicationName) {
        return haveName(applicationName) ? "client named " + applicationName : applicationName;
    }
}
