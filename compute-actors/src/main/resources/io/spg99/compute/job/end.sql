-- What a new extension needs after its functions. An update leaves this as the owner has changed it.

CREATE TRIGGER cron_job_check BEFORE INSERT OR UPDATE ON cron.job FOR EACH ROW EXECUTE FUNCTION cron.check_job();
CREATE TRIGGER cron_job_change AFTER INSERT OR UPDATE ON cron.job FOR EACH ROW EXECUTE FUNCTION cron.note_change();
CREATE TRIGGER cron_job_cache_invalidate AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON cron.job
    FOR EACH STATEMENT EXECUTE FUNCTION cron.job_cache_invalidate();
-- A subscription fires only triggers for rows.
CREATE TRIGGER cron_job_replicated AFTER INSERT OR UPDATE OR DELETE ON cron.job
    FOR EACH ROW EXECUTE FUNCTION cron.job_cache_invalidate();

SELECT cron_internal.enable_triggers_always();

REVOKE ALL ON FUNCTION cron.schedule_in_database, cron.alter_job, cron.note_change, cron.enable_triggers_always,
    cron.can_run, cron.plan_jobs, cron.record_run, cron.fail_lost_runs, cron.claim_runs FROM PUBLIC;
