// Shapes of what the API answers, for the type checker and for readers: GET /v2/openapi.json has the whole of them.

/** @typedef {{name: string, group?: string, form: string, choices: string[], default: string | null, fixed: boolean}} Setting */

/**
 * @typedef {object} Database
 * @property {string} id
 * @property {string} name
 * @property {string} tenant
 * @property {string} size
 * @property {string} state
 * @property {string} timeline_id
 * @property {number} generation
 * @property {string | null} worker_id
 * @property {string} created_at
 * @property {string | null} last_used_at
 * @property {number} active_connections
 * @property {AwakeCause[]} [awake_because]
 * @property {string} current_profile
 * @property {string} target_profile
 * @property {string | null} candidate_profile
 * @property {string} scale_state
 * @property {string | null} scale_reason
 * @property {string | null} scale_failure_reason
 * @property {string | null} autoscale_decision
 * @property {string} idle_timeout
 * @property {boolean} autoscale
 * @property {string} min_profile
 * @property {string} max_profile
 * @property {boolean} [max_profile_chosen]
 * @property {string} pool_mode
 * @property {boolean} logical_replication
 * @property {Slot[]} slots
 * @property {string[]} [subscriptions]
 * @property {number} replicas the most that may run
 * @property {number} replicas_running
 * @property {number | null} replica_lag_seconds
 * @property {boolean} [standby]
 * @property {'none' | 'starting' | 'following'} standby_state
 * @property {string | null} standby_node
 * @property {number | null} standby_lag_seconds
 * @property {string | null} read_dsn without the password
 * @property {string[]} [allowed_addresses]
 * @property {number | null} [max_storage_bytes]
 * @property {number | null} [database_bytes] the size that max_storage_bytes counts
 * @property {'ok' | 'nearly_full' | 'full' | null} [storage_state]
 * @property {string | null} [changed_at]
 * @property {Record<string, string>} [labels]
 * @property {number | null} [max_wal_rate]
 * @property {number} [cpu_used]
 * @property {number} [wal_bytes_per_second]
 * @property {number} [memory_bytes]
 * @property {number} [local_disk_bytes]
 * @property {string} [held_back]
 * @property {string | null} last_error
 * @property {number | null} storage_bytes
 * @property {string | null} wal_lsn
 * @property {string | null} snapshot_lsn
 * @property {number} [estimated_recovery_seconds]
 * @property {string | null} parent the name that a branch's parent had; it may be deleted
 * @property {string | null} parent_id
 * @property {string | null} branched_at
 * @property {string | null} branched_lsn
 * @property {string} history_retention
 * @property {string} [point_schedule]
 * @property {string | null} [next_point_at]
 * @property {boolean} [point_overdue]
 * @property {string | null} expires_at
 * @property {string | null} archived_lsn
 * @property {number} archive_lag_seconds
 * @property {number | null} history_bytes the part of storage_bytes that only the history needs
 * @property {number | null} live_bytes
 * @property {BroughtBack | null} brought_back
 * @property {{schema_only: boolean, prepare_sha256: string | null, required_prepare_sha256: string | null} | null} prepared
 * @property {boolean} restoring
 * @property {boolean} [protected]
 * @property {boolean} [jobs]
 * @property {boolean} [outgoing_connections]
 * @property {string | null} [next_job_at]
 * @property {string | null} deleted_at
 * @property {string | null} purge_at until when a deleted database can be undeleted
 * @property {UnfinishedImport | null} [import]
 * @property {string | null} [postgres_build]
 * @property {number} [postgres_version]
 * @property {number} [safekeeper_group]
 */

/** @typedef {{status: 'running' | 'following' | 'failed' | 'interrupted', source: string, started_at: string, error: string | null}} UnfinishedImport */

/**
 * @typedef {object} History
 * @property {string} earliest
 * @property {string} earliest_lsn
 * @property {string} latest
 * @property {string} latest_lsn
 * @property {string | null} last_commit_at
 * @property {Restore[]} restores newest first
 * @property {Commit[]} notable_commits newest first
 * @property {boolean} more_commits
 */

/**
 * @typedef {object} Restore
 * @property {'restore' | 'reset' | 'recovery' | 'upgrade'} kind
 * @property {string} at
 * @property {string} database whose history it used
 * @property {string | null} to_time
 * @property {string} to_lsn
 * @property {string | null} undo_lsn
 * @property {string[]} prepared_transactions
 * @property {BroughtBack | null} brought_back
 */

/** @typedef {{logins: string[], passwords: string[], locked?: string[], prepared_transactions: string[], omitted_names: number}} BroughtBack */

/** @typedef {{at: string, before_lsn: string, role: string, changes: Change[], omitted_changes: number, undone: boolean}} Commit */

/** @typedef {{kind: string, object_type: string, name: string, rows: number | null}} Change */

/** @typedef {{items: Database[], total: number, states: Record<string, number>}} DatabasePage */

/** @typedef {{id: string, name: string, pg_user: string, state: string, created_at: string}} Tenant */

/** @typedef {{pg_user: string, pg_password: string, dsn_template: string}} Credentials */

/** @typedef {{name: string, plugin: string, active: boolean, lag_bytes: number, retained_bytes: number, warning: string | null}} Slot */

/** @typedef {{pg_user: string, pg_password: string, dsn: string, read_dsn: string, ca_certificate?: string, ca_file?: string, login?: {sql: string, expires_at: string}}} DatabaseCredentials  a branch's own, the tenant's, or a temporary login */

/**
 * @typedef {object} Key
 * @property {string} id
 * @property {string} name
 * @property {string} scope
 * @property {string | null} tenant
 * @property {string | null} [database] the parent of a branch key
 * @property {string[]} permissions
 * @property {string} created_at
 * @property {string | null} expires_at
 * @property {string | null} last_used_at
 * @property {string | null} [sql] the SQL access of a limited key
 * @property {boolean} [lasting]
 * @property {string} [person] of a sign-in, whose grant is the key's name
 * @property {string} [issuer] of a sign-in
 * @property {string} [subject] the person's ID at that issuer
 * @property {string} [secret]
 */

/** @typedef {Pick<Key, 'scope' | 'tenant' | 'database' | 'permissions' | 'sql' | 'lasting'>} Rights */

/** @typedef {Rights & {name: string, provider: string, claims: Record<string, string>, too_wide?: boolean, key_lifetime: string}} Grant */

/** @typedef {{database: string, at: string | null, at_lsn: string | null}} Source */

/**
 * @typedef {object} Happening
 * @property {number} [id]
 * @property {string} at
 * @property {string} kind
 * @property {string | null} [tenant]
 * @property {string | null} [name]
 * @property {string} [database_id]
 * @property {string} [from]
 * @property {string} [to]
 * @property {string} [reason]
 * @property {string} [operation]
 * @property {string} [by]
 * @property {string} [via]
 * @property {string} [operation_id] the long operation that it belongs to
 * @property {Source} [source] what a branch or a restore was made from
 * @property {{setting: string, from: string, to: string}[]} [changes]
 */

/**
 * @typedef {object} Operation the record of a long operation
 * @property {string} id
 * @property {string} kind
 * @property {'running' | 'succeeded' | 'failed' | 'cancelled'} state
 * @property {string | null} tenant
 * @property {string | null} database
 * @property {string | null} target
 * @property {string | null} progress
 * @property {string | null} error
 * @property {Loss[]} losses
 * @property {{restore_point: string, affected_indexes: string[]}} [upgrade]
 * @property {string} started_at
 */

/** @typedef {{kind: string, name: string, message: string}} Loss */

/**
 * @typedef {object} Erasure its plan or its receipt
 * @property {string} id of the database
 * @property {string} tenant
 * @property {string} name
 * @property {'planned' | 'erasing' | 'erased'} state
 * @property {number} count
 * @property {string | null} purged_at
 * @property {string | null} waiting_for
 * @property {string | null} delayed_until
 * @property {{id: string, name: string, state: string, protected: boolean, purged_at: string | null}[]} databases
 * @property {{id: string, name: string, reason: string, note: string}[]} shared
 * @property {{place: string, until: string | null, note: string}[]} remains
 */

/** @typedef {{id: number, at: string, severity: string, code: string | null, process: number | null, message: string}} LogLine */

/**
 * @typedef {object} SqlResult
 * @property {{name: string, dataTypeID: number}[]} fields
 * @property {(string | null)[][]} rows
 * @property {string} command
 * @property {number | null} rowCount
 * @property {boolean} truncated
 * @property {'committed' | 'prepared' | 'rolled_back' | 'unknown'} outcome of its transaction
 * @property {number} milliseconds
 */

/**
 * @typedef {object} SqlError
 * @property {string} severity
 * @property {string} code
 * @property {string} message
 * @property {string} [detail]
 * @property {string} [hint]
 * @property {string} [where]
 * @property {string} [position]
 * @property {string} [routine] the function of PostgreSQL's source that has raised the error
 * @property {'unknown'} [outcome] present if the statement may have committed something
 */

/** @typedef {{results: SqlResult[], notices: SqlError[], error: SqlError | null}} SqlAnswer */

/**
 * Sums over a step, or the largest value in it; null where it is not known.
 *
 * @typedef {object} MetricsStep
 * @property {string} at
 * @property {string | null} profile
 * @property {number | null} awake_seconds
 * @property {number | null} cpu_seconds
 * @property {number | null} cpu_limit
 * @property {number | null} memory_bytes
 * @property {number | null} memory_limit_bytes
 * @property {number | null} connections
 * @property {number | null} server_connections
 * @property {number | null} server_connections_limit
 * @property {number | null} pool_queue
 * @property {number | null} pool_wait_seconds
 * @property {number | null} transactions
 * @property {number | null} rollbacks
 * @property {number | null} buffer_hits
 * @property {number | null} buffer_reads
 * @property {number | null} read_through_hits
 * @property {number | null} read_through_misses
 * @property {number | null} read_through_wait_seconds
 * @property {number | null} received_bytes
 * @property {number | null} sent_bytes
 * @property {number | null} storage_bytes
 * @property {number | null} wal_bytes
 * @property {number | null} commit_wait_seconds
 */

/**
 * @typedef {object} Metrics
 * @property {string} from
 * @property {string} to
 * @property {number} step_seconds
 * @property {MetricsStep[]} items
 * @property {{at: string, phases: Record<string, number>}[]} wakes
 */

/**
 * @typedef {object} Used
 * @property {string} tenant
 * @property {string} [name] of a database; without it, all of the tenant's
 * @property {string | null} [deleted_at]
 * @property {Record<string, string>} [labels]
 * @property {number} cu_hours
 * @property {number} storage_bytes
 * @property {number} history_bytes the part of storage_bytes that only the history needs
 * @property {number} egress_bytes
 */

/**
 * @typedef {object} Usage
 * @property {string} from
 * @property {string} to
 * @property {string | null} plan
 * @property {{cu_hours: number, egress_bytes: number} | null} limits
 * @property {number} cu_hours
 * @property {number} storage_bytes
 * @property {number} egress_bytes
 * @property {Used[]} tenants
 * @property {number} total_tenants
 * @property {Used[]} databases
 * @property {number} total
 * @property {{at: string, cu_hours: number, egress_bytes: number}[]} times
 */

/**
 * @typedef {object} RunningQuery
 * @property {string} id
 * @property {string} user
 * @property {string} application
 * @property {boolean} [platform]
 * @property {string} state
 * @property {string} started_at
 * @property {number} process
 * @property {string | null} waits_for
 * @property {string | null} transaction_started_at
 * @property {number[]} blocked_by
 * @property {number | null} root_blocker
 * @property {number} waiting_behind
 * @property {string} query
 */

/**
 * @typedef {object} QueryStatistics
 * @property {string} id
 * @property {number} calls
 * @property {number} total_ms
 * @property {number} mean_ms
 * @property {number} [max_ms]
 * @property {number} rows
 * @property {number} blocks_read
 * @property {string} query
 */

/** @typedef {{awake: boolean, running: RunningQuery[], running_total: number, since?: string | null, until?: string | null, items: QueryStatistics[], total: number}} Queries */

/**
 * @typedef {object} AwakeCause
 * @property {string} reason
 * @property {string} message
 * @property {string} [role]
 * @property {string} [address]
 * @property {string} [application_name]
 * @property {boolean} [platform]
 * @property {string} [last_request_at]
 * @property {number} [interval_seconds]
 */

/** @typedef {{query: string, params?: (string | null)[]}} Statement */

/** @typedef {{schema: string, name: string, kind: string, bytes: number | null}} Relation  kind is pg_class.relkind */

/**
 * @typedef {object} Column
 * @property {string} name
 * @property {string} type
 * @property {string} baseType the type, or that below a domain, with its length or precision
 * @property {string} plainType with its schema; no domain, and without a length or precision, so that a cast to it cuts nothing
 * @property {Record<string, string>} operators the schema of each operator that takes exactly that type
 * @property {boolean} hasOrder whether ORDER BY takes its type
 * @property {string} category pg_type.typcategory
 * @property {boolean} isNullable
 * @property {boolean} isGenerated from other columns
 * @property {boolean} isFixed generated, or GENERATED ALWAYS AS IDENTITY
 * @property {string | null} default
 * @property {string[] | null} choices all values of an enum or a boolean
 */

/**
 * @typedef {object} Table
 * @property {string} schema
 * @property {string} name
 * @property {string} kind pg_class.relkind
 * @property {number} estimate of its rows; negative if PostgreSQL has none
 * @property {string | null} definition of a view
 * @property {string[]} key the columns that identify a row; none if there are no such columns
 * @property {boolean} hasChildren tables that inherit from it, and that its key does not cover
 * @property {boolean} hidesRows row-level security applies to the user
 * @property {boolean} mayRead all its columns
 * @property {string[]} replacedByRules the commands that have a rule DO INSTEAD
 * @property {Record<string, string>} settings lc_monetary, which decides what an amount means; it is kept as it was when the rows were read
 * @property {{schema: string, name: string, columns: string[], targets: string[]}[]} references its foreign keys
 * @property {{name: string, deletes: boolean}[]} dependents the tables whose rows a deletion deletes or changes
 * @property {Column[]} columns
 * @property {{name: string, definition: string, bytes: number}[]} indexes
 * @property {{name: string, definition: string}[]} constraints
 */

/**
 * @typedef {object} Problem
 * @property {string} kind
 * @property {string | null} node
 * @property {string} message
 * @property {string} fix
 * @property {string} since
 * @property {string} [cause] what is wrong with an awake database
 */

/**
 * @typedef {object} Health
 * @property {'ready' | 'degraded' | 'unavailable'} status
 * @property {Problem[]} problems
 * @property {Record<string, {ready: boolean, detail: string}>} roles of the node that answered
 */

/**
 * @typedef {object} ClusterNode
 * @property {string} name
 * @property {string} address
 * @property {string[]} roles
 * @property {string} version
 * @property {string} state
 * @property {string} since
 * @property {boolean} drained
 * @property {string} [drain_obstacle] why its drain cannot finish
 * @property {string | null} [zone]
 * @property {number | null} databases
 * @property {NodeRoom} [room]
 * @property {{cpus: number, load: number, shortage: boolean}} [cpu] of a compute node; the load can exceed 1
 */

/**
 * @typedef {object} NodeRoom a compute node's memory for PostgreSQL servers
 * @property {number} size_bytes
 * @property {number} left_bytes
 */

/**
 * @typedef {object} ClusterRoom the memory for PostgreSQL servers on the nodes that take databases
 * @property {number} compute_nodes
 * @property {number} size_bytes
 * @property {number} left_bytes
 * @property {number} waiting_wakes
 * @property {'yes' | 'no' | 'single_node' | 'unknown'} survives_largest_node
 * @property {string | null} largest_node
 * @property {number} missing_bytes
 */

/**
 * @typedef {object} NodeReport what a node last reported about its machine
 * @property {string} name
 * @property {number} cpus
 * @property {number} cpu_load from 0 to 1
 * @property {number} memory_bytes
 * @property {number} memory_used_bytes
 * @property {'ok' | 'failing' | null} object_storage
 * @property {{name: string, total_bytes: number, free_bytes: number}[]} disks
 * @property {{name: string, expires_at: string}[]} certificates
 */

/**
 * @typedef {object} Cluster
 * @property {Health['status']} status
 * @property {Problem[]} problems
 * @property {NodeReport[]} nodes
 * @property {{id: string, node: string | null, group?: number, reachable: boolean, lag_bytes: number | null}[]} safekeepers
 * @property {number} snapshot_lag_bytes
 * @property {number} archive_lag_seconds
 * @property {ClusterRoom} [room]
 */

/**
 * What `ask` shows. While the work runs, the way out reads Cancel only if the work is `stoppable`. Otherwise it reads Close, and
 * the work goes on.
 *
 * @typedef {object} Dialog
 * @property {string} title
 * @property {() => unknown} view
 * @property {string} [action] text of the button that sends the form; without one there is only a way out, and any work begins at once
 * @property {() => string} [dismiss] gives the text of the button that closes the dialog while no work runs
 * @property {boolean} [dangerous]
 * @property {boolean} [wide]
 * @property {import('./loader.js').Loader<any>} [loader] is open as long as the dialog
 * @property {boolean} [stoppable] the work stops at its signal, and throws the signal's reason once it knows that it has changed nothing
 * @property {() => string} [unsaved] gives a warning, if any, that the first Escape shows instead of closing the dialog
 * @property {(form: FormData, cancelled: AbortSignal) => Promise<void>} [work] its signal tells that the user has closed the dialog
 */

/**
 * A page of the Console.
 *
 * @typedef {object} Page
 * @property {() => void} open
 * @property {() => void} close
 * @property {() => unknown} view  its template, as it is now
 * @property {() => string | undefined} [title]  without one, the browser's tab has the page's name in the menu
 * @property {() => void} [search]  puts the cursor where one searches
 * @property {() => void} [refresh]  a tab is told that its database was loaded again
 */

/**
 * The page of a database, as its tabs see it.
 *
 * @typedef {object} Host
 * @property {string} tenant
 * @property {string} name
 * @property {string} id of the database; a tab is opened again if another database takes the name
 * @property {Database | undefined} database
 * @property {string} tag of its settings
 * @property {number | undefined} branches how many it has
 * @property {import('./loader.js').Loader<{value: Database, tag: string}>} record loads it
 */

export {};
