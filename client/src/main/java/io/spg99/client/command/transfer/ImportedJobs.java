package io.spg99.client.command.transfer;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.monitoring.JobsCommand;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Plural;

/** Decides about the setting {@code jobs} of an imported database, which the platform has turned off for the import. */
record ImportedJobs(Call call, Progress progress) {

    private static final String SETTING = DatabaseSetting.JOBS.field();

    /** The source may still be in use, so its jobs must not run a second time here. */
    void afterImport() {
        decide(false);
    }

    void afterCutover() {
        decide(true);
    }

    /** The database is complete by now, so a failure here must not look like a failed import. */
    private void decide(boolean replacesSource) {
        DatabaseName name = call.database();
        try {
            Json database = call.api().get(name.path());
            Json jobs = call.api().get(Api.query(JobsCommand.path(name), "limit", "1"));
            long total = (long) jobs.number("total");
            String has = "%s has %s, in the time zone %s."
                    .formatted(name, Plural.of(total, "scheduled job"), jobs.text("time_zone"));
            if (total > 0 && !replacesSource && !database.isTrue(SETTING)) {
                progress.say("%s Its jobs are off, so that they do not run both here and at the source. %s"
                        .formatted(has, JobsCommand.howToTurnOn(name)));
                return;
            }
            // The platform has done this already, unless the source had the extension but no job.
            if (!database.isTrue(SETTING)) {
                call.api().call("PATCH", name.path(), Json.object().with(SETTING, true));
            }
            if (total > 0) {
                progress.say(has + " Its jobs are on now. The source still has them too, so unschedule them there.");
            }
        } catch (Failure e) {
            progress.say("warning (job): Scheduled jobs are still off in %s: %s. %s That needs a key with can_scale."
                    .formatted(name, e.getMessage(), JobsCommand.howToTurnOn(name)));
        }
    }
}
