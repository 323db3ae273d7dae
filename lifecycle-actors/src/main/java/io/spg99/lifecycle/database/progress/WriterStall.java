package io.spg99.lifecycle.database.progress;

import io.spg99.compute.generation.GenerationEvent.Probed;
import io.spg99.compute.generation.GenerationEvent.Probed.Stage;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumEvent.Surveyed;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges a writer whose probe has not passed yet. It counts checks and not seconds, so that a pause of this process
 * does not count against the writer. A check counts against the writer only if nothing has progressed and two
 * Safekeepers could store WAL.
 */
final class WriterStall {

    sealed interface Verdict {
        /** @param cause present once commits have waited for long enough that users should know */
        record Wait(Optional<String> cause) implements Verdict {}

        record Replace(String reason) implements Verdict {}
    }

    /** A writer that has no excuse is replaced at this check. */
    static final int CHECKS = 6;

    /** Each excuse multiplies the number of checks by this. Two excuses count at most. */
    static final int EXCUSE = 3;

    /** From this check on, users see the cause. */
    static final int CHECKS_UNTIL_SHOWN = 8;

    /** The agent's report may come just after the check that it belongs to. */
    private static final int REPORT_AGE = 2;

    /** This many checks without a quorum are an outage, after which the Safekeepers need time to connect again. */
    private static final int OUTAGE = 3;

    private static final int FULL_BLAME = EXCUSE * EXCUSE;

    private final int blameLimit;
    private final Map<SafekeeperId, Lsn> received = new HashMap<>();

    private Optional<Probed> report = Optional.empty();
    private int checksSinceReport;

    /** A probe that reaches its own limit begins again with the login, which is no progress. */
    private Stage furthest = Stage.LOGIN;

    private int checks;
    private int checksWithProgress;
    private int checksWithoutProgress;
    private int checksWithoutQuorum;
    private int blame;

    /** @param patience multiplies the number of checks */
    WriterStall(int patience) {
        this.blameLimit = patience * CHECKS * FULL_BLAME;
    }

    void onReport(Probed probed) {
        report = Optional.of(probed);
        checksSinceReport = 0;
        if (probed.stage().compareTo(furthest) > 0) {
            furthest = probed.stage();
            blame = 0;
        }
    }

    Verdict check(Surveyed survey) {
        boolean storing = notePositions(survey.received());
        boolean hasQuorum = SafekeeperId.ALL.size() - survey.unable().size() >= SafekeeperId.QUORUM;
        checks++;
        checksSinceReport++;
        checksWithProgress += storing ? 1 : 0;
        checksWithoutProgress = storing ? 0 : checksWithoutProgress + 1;
        if (!hasQuorum) {
            checksWithoutQuorum++;
        } else if (storing && furthest != Stage.LOGIN) {
            // The probe's record waits behind the WAL of other sessions.
            blame = 0;
        } else {
            blame += blameFor(storing);
        }
        if (blame >= blameLimit) {
            String fault = failsOnlyAtLogins() ? "the writer accepts no connections: " : "the writer cannot commit: ";
            return new Verdict.Replace(fault + obstacle());
        }
        if (checksWithoutProgress >= CHECKS_UNTIL_SHOWN) {
            return new Verdict.Wait(
                    Optional.of("commits wait, because " + (hasQuorum ? obstacle() : noQuorum(survey))));
        }
        return new Verdict.Wait(Optional.of("new connections wait, because " + obstacle())
                .filter(any -> furthest == Stage.LOGIN && checks >= CHECKS_UNTIL_SHOWN));
    }

    /**
     * Slow Safekeepers may store the last WAL of a frozen writer late, or over many checks. So its WAL must have advanced
     * at more than half of the checks, and at one of the last two.
     */
    private boolean failsOnlyAtLogins() {
        return furthest == Stage.LOGIN && 2 * checksWithProgress > checks && checksWithoutProgress < 2;
    }

    /**
     * Returns true if the quorum position has come nearer to the commits. Of the Safekeepers that answer, the one with
     * the second highest position decides that.
     */
    private boolean notePositions(Map<SafekeeperId, Lsn> now) {
        Lsn before = second(now.entrySet().stream().map(its -> received.getOrDefault(its.getKey(), its.getValue())));
        received.putAll(now);
        return second(now.values().stream()).isAfter(before);
    }

    private static Lsn second(Stream<Lsn> positions) {
        return positions
                .sorted(Comparator.reverseOrder())
                .skip(SafekeeperId.QUORUM - 1)
                .findFirst()
                .orElse(Lsn.ZERO);
    }

    private int blameFor(boolean storing) {
        if (isAgentSilent() || waitsForBlocks()) {
            return 1;
        }
        int share = FULL_BLAME;
        if (report.filter(Probed::wantsCpu).isPresent()) {
            share /= EXCUSE;
        }
        if (storing || (furthest == Stage.SAFEKEEPERS && checksWithoutQuorum >= OUTAGE)) {
            share /= EXCUSE;
        }
        return share;
    }

    private boolean isAgentSilent() {
        return report.isEmpty() || checksSinceReport > REPORT_AGE;
    }

    /** Only a login reads blocks. Its read fails after 30 s, and that error is an answer. */
    private boolean waitsForBlocks() {
        return furthest == Stage.LOGIN && report.filter(Probed::waitsForBlocks).isPresent();
    }

    private String obstacle() {
        if (isAgentSilent()) {
            return "the agent on the writer's node does not answer";
        }
        if (waitsForBlocks()) {
            return "PostgreSQL waits for blocks from the Pageserver or object storage";
        }
        return switch (furthest) {
            case LOGIN -> "PostgreSQL does not answer a login";
            case DISK -> "PostgreSQL's write to its disk does not end";
            case FLUSH -> "PostgreSQL's write of WAL does not end";
            case SAFEKEEPERS, PASSED -> "PostgreSQL's WAL does not reach two Safekeepers";
        };
    }

    private static String noQuorum(Surveyed survey) {
        return "fewer than two Safekeepers can store WAL: "
                + SafekeeperId.ALL.stream()
                        .filter(survey.unable()::containsKey)
                        .map(seat -> seat + " " + survey.unable().get(seat))
                        .collect(Collectors.joining(", "));
    }
}
