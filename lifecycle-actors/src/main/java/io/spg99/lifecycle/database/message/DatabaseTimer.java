package io.spg99.lifecycle.database.message;

/** The timers of a Database actor. Each arrives as an {@code Elapsed} message. */
public enum DatabaseTimer {
    /** The next attempt of a creation, wake or deletion is due. */
    RETRY,
    /** The starting writer has not become ready in time. */
    BOOT_DEADLINE,
    /** The Safekeepers should now follow the starting writer. */
    FOLLOW,
    /** The writer has not reported on its maintenance for too long. */
    MAINTENANCE_SILENCE,
    /** The writer has not stopped cleanly in time. */
    STOP_DEADLINE,
    /** The killed writer has not ended in time. */
    KILL_DEADLINE,
    /** Running transactions have had their time to finish before the database leaves this node. */
    LEAVE_DRAINED,
    /** The actor must stop now, whatever its children are doing. */
    LEAVE_DEADLINE,
    /** The actor that leaves has waited long enough for the upload of its writer's last WAL. */
    LAST_UPLOAD,
    /** Clients may again wake a database that is in {@code error}. */
    ERROR_PAUSE,
    /** The database has been stopped for long enough that its actor may leave memory. */
    PASSIVATE,
    /** The timeline may have moved to another Pageserver, which must then learn where the WAL ends. */
    CHECK_PAGESERVER,
    /** WAL has waited long enough for its snapshot. */
    SNAPSHOT_DUE,
    RESPAWN_POOLS,
    RESPAWN_QUORUM,
    /** The catalog must now be told what was held back, even if the next change has not come. */
    PUBLISH,
    /** The WAL that is not in object storage yet is to be uploaded. */
    ARCHIVE,
    /** The journal is to record up to what time the archive of a running database is complete. */
    RECORD_ARCHIVE,
    /** The end of the WAL is to be asked for, for the first time or again. */
    FIND_END,
    /** The callers that locate the present moment have waited long enough for a checkpoint. */
    FRESH_CHECKPOINT,
    /** A caller has waited long enough for the archive. */
    CATCH_UP_DEADLINE,
    /** Transactions have had their time to finish before a restore, or a failed step of it is due again. */
    RESTORE_PAUSE,
    /** A restore has held clients back for too long. */
    RESTORE_DEADLINE,
    /** A move has kept the database closed for as long as its request allows. */
    MAX_PAUSE,
    /** The caller of a restore is answered although the restore goes on. */
    RESTORE_ANSWER,
    /** The failed seal of a restore point is due again. */
    POINT_PAUSE,
    /** The callers that wait for restore points are answered, although the seals go on. */
    POINT_ANSWER,
    /** The failed attempt to make a scheduled restore point is due again. */
    SCHEDULE_PAUSE,
    /** Old history, a restore point, or the whole database, has expired; or a scheduled restore point is due. */
    EXPIRY,
    /** A scheduled job is due, or the writer has not answered the request to run it. */
    JOBS,
    /** Jobs were turned on, and the catalog counts them as due. */
    JOBS_ON,
    /** The wake for a job may have its turn now, or the listeners of a new writer listen again. */
    JOB_WAKE,
    /** The wake for a job has held up those of other databases for long enough. */
    JOB_WAKE_HELD,
    /** The pause before the next standby has ended. */
    STANDBY_PAUSE,
    /** The running standby is to be checked. */
    STANDBY_CHECK,
    /** The catalog has answered, so the journal is likely to take the number of the next standby at once. */
    STANDBY_START,
    /** The writer is in use, and may need a probe. */
    WATCH_WRITER,
    /** Running transactions have had their time to finish before a restart. */
    RESTART_DRAINED,
    /** The writer has not stopped cleanly in time for a restart. */
    RESTART_DEADLINE,
    /** A restart finds the database without a writer. */
    RESTART_START,
    /** A failed write to the catalog is due again. */
    PROJECT
}
