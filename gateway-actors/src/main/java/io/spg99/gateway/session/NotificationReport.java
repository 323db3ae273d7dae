package io.spg99.gateway.session;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How far the notifications of a listener's server have come. {@code session_notifications.h} has the format.
 *
 * @param previous the generation that has written before this server
 * @param commits  the number of this server's commits with a notification
 * @param last     whether the backend ends, and has delivered all its notifications
 */
public record NotificationReport(long previous, long commits, boolean last) {

    /** The startup parameter that asks for the report. */
    public static final String WANTED = "spg99.notification_report";

    /** The parameter that has the report. No client is shown it. */
    public static final String PARAMETER = "spg99.notifications";

    /** A server of release 0.6.0 reports nothing. */
    public static final NotificationReport NONE = new NotificationReport(0, 0, false);

    private static final Pattern FORMAT = Pattern.compile("(\\d{1,10}) (\\d{1,18})( last)?");

    /** Returns empty if the text is damaged. */
    public static Optional<NotificationReport> parse(String text) {
        Matcher parts = FORMAT.matcher(text);
        return parts.matches()
                ? Optional.of(new NotificationReport(
                        Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)), parts.group(3) != null))
                : Optional.empty();
    }

    /** Whether no notification was committed between the earlier report, which is of that generation, and this one. */
    public boolean follows(NotificationReport earlier, int generation) {
        boolean unchanged = previous == earlier.previous && commits == earlier.commits;
        return unchanged || (commits == 0 && previous <= generation);
    }
}
