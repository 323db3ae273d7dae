/* What is particular to PostgreSQL 18. Only spg99_postgres.h includes this file, and its rules hold here too. */

/*** postgres.h, fmgr.h ***/

typedef struct
{
    int version;
    int funcmaxargs;
    int indexmaxkeys;
    int namedatalen;
    int float8byval;
    char abi_extra[32];
} Pg_abi_values;

typedef struct
{
    int len;
    Pg_abi_values abi_fields;
    const char *name;
    const char *version;
} Pg_magic_struct;

/*** miscadmin.h ***/

#define B_INVALID 0 /* the postmaster has this type */
#define B_BACKEND 1
#define B_AUTOVAC_WORKER 4
#define B_BG_WORKER 5
#define B_STARTUP 13

/*** nodes/nodes.h ***/

#define T_Var 6
#define T_Const 7
#define T_Param 8
#define T_FuncExpr 15
#define T_OpExpr 17
#define T_BoolExpr 21
#define T_RelabelType 27
#define T_SQLValueFunction 40
#define T_TargetEntry 62
#define T_RangeTblRef 63
#define T_JoinExpr 64
#define T_FromExpr 65
#define T_Query 67
#define T_ColumnDef 90
#define T_CreateSchemaStmt 145
#define T_AlterTableStmt 146
#define T_AlterTableCmd 147
#define T_GrantStmt 152
#define T_GrantRoleStmt 155
#define T_CopyStmt 157
#define T_VariableSetStmt 158
#define T_VariableShowStmt 159
#define T_CreateStmt 160
#define T_CreateTableSpaceStmt 162
#define T_CreateExtensionStmt 166
#define T_AlterExtensionStmt 167
#define T_CreateForeignTableStmt 173
#define T_CreateEventTrigStmt 182
#define T_CreateDomainStmt 192
#define T_AlterDomainStmt 151
#define T_CreateRoleStmt 185
#define T_AlterRoleStmt 186
#define T_AlterRoleSetStmt 187
#define T_DropRoleStmt 188
#define T_CreateSeqStmt 189
#define T_DropStmt 197
#define T_TruncateStmt 198
#define T_CommentStmt 199
#define T_SecLabelStmt 200
#define T_DeclareCursorStmt 201
#define T_ClosePortalStmt 202
#define T_FetchStmt 203
#define T_CreateFunctionStmt 208
#define T_AlterFunctionStmt 210
#define T_DoStmt 211
#define T_CallStmt 213
#define T_RenameStmt 215
#define T_AlterObjectSchemaStmt 217
#define T_AlterOwnerStmt 218
#define T_ListenStmt 223
#define T_UnlistenStmt 224
#define T_TransactionStmt 225
#define T_LoadStmt 231
#define T_CreatedbStmt 232
#define T_AlterDatabaseStmt 233
#define T_AlterDatabaseRefreshCollStmt 234
#define T_AlterDatabaseSetStmt 235
#define T_DropdbStmt 236
#define T_AlterSystemStmt 237
#define T_ClusterStmt 238
#define T_VacuumStmt 239
#define T_ExplainStmt 241
#define T_CreateTableAsStmt 242
#define T_RefreshMatViewStmt 243
#define T_DiscardStmt 245
#define T_LockStmt 246
#define T_ConstraintsSetStmt 247
#define T_ReindexStmt 248
#define T_PrepareStmt 252
#define T_ExecuteStmt 253
#define T_DeallocateStmt 254
#define T_DropOwnedStmt 255
#define T_ReassignOwnedStmt 256
#define T_CreatePublicationStmt 261
#define T_AlterPublicationStmt 262
#define T_CreateSubscriptionStmt 263
#define T_AlterSubscriptionStmt 264
#define T_DropSubscriptionStmt 265
#define T_Result 331
#define T_Append 334
#define T_SeqScan 339
#define T_NestLoop 356
#define T_Material 360
#define T_ModifyTableState 396
#define T_IdentifySystemCmd 448
#define T_CreateReplicationSlotCmd 450
#define T_DropReplicationSlotCmd 451
#define T_AlterReplicationSlotCmd 452
#define T_StartReplicationCmd 453

/*** nodes/parsenodes.h, nodes/plannodes.h ***/

#define AT_AddColumn 0
#define AT_SetCompression 12
#define AT_DropColumn 13
#define AT_DropConstraint 22
#define AT_AlterColumnType 24
#define AT_ChangeOwner 26
#define AT_SetLogged 29
#define AT_SetUnLogged 30
#define AT_EnableTrigAll 41
#define AT_DisableTrigAll 42
#define AT_EnableTrigUser 43
#define AT_DisableTrigUser 44
#define AT_DetachPartition 60
#define AT_DetachPartitionFinalize 61

#define RTE_GROUP 9

struct RangeTblEntry
{
    char skipped_1[24];
    RTEKind rtekind;
    Oid relid;
    bool inh;
    char skipped_2[7];
    unsigned int perminfoindex;
    struct TableSampleClause *tablesample;
    Query *subquery;
    char skipped_3[80];
    char *ctename;
    unsigned int ctelevelsup;
    char skipped_4[44];
    List *groupexprs;
    MORE_FIELDS
};

struct PlannedStmt
{
    char skipped_1[8];
    int64_t queryId;
    char skipped_2[9];
    bool hasModifyingCTE;
    char skipped_3[118];
    Node *utilityStmt;
    int stmt_location;
    int stmt_len;
};

struct Query
{
    char skipped_1[4];
    CmdType commandType;
    char skipped_source[8];
    int64_t queryId;
    char skipped_2[8];
    Node *utilityStmt;
    char skipped_3[16];
    List *cteList;
    List *rtable;
    List *rteperminfos;
    FromExpr *jointree;
    char skipped_4[24];
    List *targetList;
    char skipped_5[32];
    List *returningList;
    char skipped_6[88];
    Node *setOperations;
    char skipped_7[16];
    int stmt_location;
    int stmt_len;
    MORE_FIELDS
};

/*** nodes/execnodes.h, nodes/queryjumble.h, utils/plancache.h ***/

struct EState
{
    char skipped_1[40];
    struct RelationData **es_relations;
    char skipped_2[160];
    uint64_t es_processed;
    char skipped_3[40];
    List *es_auxmodifytables;
    MORE_FIELDS
};

struct LocationLen
{
    int location;
    int length;
    bool squashed;
    bool extern_param;
};

struct CachedPlanSource
{
    char skipped[24];
    const char *query_string;
    MORE_FIELDS
};

/*** executor/executor.h, executor/instrument.h ***/

struct WalUsage
{
    char skipped_1[16];
    uint64_t wal_bytes;
    char skipped_2[8];
};

typedef void (*ExecutorRun_hook_type)(QueryDesc *execution, ScanDirection direction, uint64_t count);

extern ExecutorRun_hook_type ExecutorRun_hook;
extern void standard_ExecutorRun(QueryDesc *execution, ScanDirection direction, uint64_t count);

/*** lib/ilist.h, postmaster/bgworker_internals.h ***/

typedef struct
{
    dlist_node head;
} dlist_head;

typedef struct
{
    BackgroundWorker rw_worker;
    char skipped[24];
    dlist_node rw_lnode;
} RegisteredBgWorker;

extern dlist_head BackgroundWorkerList;

/*** utils/hsearch.h ***/

typedef struct
{
    HTAB *hashp;
    uint32_t curBucket;
    HASHELEMENT *curEntry;
    char skipped[8];
} HASH_SEQ_STATUS;

extern void hash_seq_init(HASH_SEQ_STATUS *status, HTAB *table);
extern void *hash_seq_search(HASH_SEQ_STATUS *status);

/*** storage/lwlock.h, utils/wait_event.h ***/

#define NUM_INDIVIDUAL_LWLOCKS 54
#define WAIT_EVENT_BUFFILE_WRITE 0x0A000008
#define WAIT_EVENT_DATA_FILE_EXTEND 0x0A000011
#define WAIT_EVENT_DATA_FILE_WRITE 0x0A000018
#define WAIT_EVENT_REORDER_BUFFER_WRITE 0x0A00002C
#define WAIT_EVENT_SLRU_WRITE 0x0A000035
#define WAIT_EVENT_DATA_FILE_READ 0x0A000015

/*** storage/aio.h, storage/aio_internal.h ***/

#define PGAIO_HCB_MD_READV 1

typedef struct
{
    dlist_head dlist;
    uint32_t count;
} dclist_head;

typedef struct
{
    char skipped_1[4];
    uint8_t num_callbacks;
    uint8_t callbacks[4];
    char skipped_2[15];
    dlist_node node;
    MORE_FIELDS
} PgAioHandle;

typedef struct
{
    char skipped[304];
    dclist_head in_flight_ios;
} PgAioBackend;

extern PgAioBackend *pgaio_my_backend __attribute__((weak));

/*** replication/slot.h, replication/walsender_private.h, utils/memutils.h ***/

struct ReplicationSlot
{
    slock_t mutex;
    bool in_use;
    pid_t active_pid;
    char skipped_1[8];
    TransactionId effective_catalog_xmin;
    ReplicationSlotPersistentData data;
    char skipped_2[72];
    XLogRecPtr last_saved_restart_lsn;
};

struct ReplicationSlotCtlData
{
    ReplicationSlot replication_slots[1];
};

typedef void *yyscan_t;

extern MemoryContext MessageContext;
extern void replication_scanner_init(const char *text, yyscan_t *scanner);
extern int replication_yyparse(Node **command, yyscan_t scanner);
extern void replication_scanner_finish(yyscan_t scanner);

/*** utils/backend_status.h ***/

#define STATE_RUNNING 3

/*** libpq/libpq-be.h, libpq/libpq.h ***/

struct Port
{
    int sock;
    char skipped[388];
    char *user_name;
    char *cmdline_options;
    List *guc_options;
    MORE_FIELDS
};

extern int pq_getbytes(void *bytes, size_t length);

/*** catalog/pg_class.h, utils/syscache.h ***/

#define Anum_pg_class_relname 2
#define Anum_pg_class_relnamespace 3
#define Anum_pg_class_relpersistence 17
#define Anum_pg_class_relkind 18
#define Anum_pg_class_relispartition 28

#define AUTHMEMROLEMEM 9
#define AUTHOID 11
#define DATABASEOID 21
#define EVENTTRIGGEROID 26
#define PROCOID 47
#define RELOID 57

/* Adapters: spg99_postgres.h describes them. */

#define ADD_VERSION_OPTION " --version 18"
#define MAGIC_BLOCK {sizeof(Pg_magic_struct), {1800, 100, 32, 64, true, "PostgreSQL"}, NULL, NULL}
#define EXECUTOR_RUN_PARAMETERS QueryDesc *execution, ScanDirection direction, uint64_t count
#define EXECUTOR_RUN_ARGUMENTS execution, direction, count
#define SLOT_COLUMNS 20
#define SLOT_INACTIVE_SINCE 16
#define SETS_PARTITIONED_LOGGED false

static inline const char *
last_registered_worker(void)
{
    const dlist_node *node = BackgroundWorkerList.head.next;

    if (node == NULL || node == &BackgroundWorkerList.head)
        return NULL;
    return ((RegisteredBgWorker *) ((char *) node - offsetof(RegisteredBgWorker, rw_lnode)))->rw_worker.bgw_function_name;
}

static inline bool
take_registered_worker(const char *function, BackgroundWorker *worker)
{
    const dlist_node *end = &BackgroundWorkerList.head;

    for (dlist_node *node = end->next; node != end; node = node->next)
    {
        RegisteredBgWorker *entry = (RegisteredBgWorker *) ((char *) node - offsetof(RegisteredBgWorker, rw_lnode));

        if (strcmp(entry->rw_worker.bgw_function_name, function) == 0)
        {
            *worker = entry->rw_worker;
            node->prev->next = node->next;
            node->next->prev = node->prev;
            return true;
        }
    }
    return false;
}

/* PostgreSQL keeps its tree in a local variable, so the text is parsed again. The next message frees this tree. */
static inline const Node *
current_replication_command(void)
{
    MemoryContext outer = CurrentMemoryContext;
    yyscan_t scanner;
    Node *command;

    CurrentMemoryContext = MessageContext;
    replication_scanner_init(debug_query_string, &scanner);
    replication_yyparse(&command, scanner);
    replication_scanner_finish(scanner);
    CurrentMemoryContext = outer;
    return command;
}

static inline const Node *
grouped_expression(const RangeTblEntry *entry, int column)
{
    return entry->rtekind == RTE_GROUP ? entry->groupexprs->elements[column - 1].ptr_value : NULL;
}

static inline int
squashed_length(const LocationLen *constant)
{
    return constant->squashed ? constant->length : 0;
}

/* A slot also keeps the WAL from the position in its file. No server of ours starts from that file. */
static inline void
set_restart_position(ReplicationSlot *slot, XLogRecPtr position)
{
    slot->data.restart_lsn = position;
    slot->last_saved_restart_lsn = position;
}

/* smgr.c holds interrupts around each read, and aio.c holds them again around a read into buffers. */
static inline uint32_t
holdoffs_of_read(uint32_t wait_event)
{
    if (wait_event != WAIT_EVENT_DATA_FILE_READ)
        return 0;
    return can_repeat_read() ? 2 : 1;
}

/* With io_method = sync, a process has an operation in flight only during its system call. */
static inline PgAioHandle *
operation_in_flight(void)
{
    if (&pgaio_my_backend == NULL || pgaio_my_backend == NULL || pgaio_my_backend->in_flight_ios.count != 1)
        return NULL;
    return (PgAioHandle *) ((char *) pgaio_my_backend->in_flight_ios.dlist.head.next - offsetof(PgAioHandle, node));
}

/* A read into buffers has two callbacks: first the buffer manager's, and then that of md.c. */
static inline bool
can_repeat_read(void)
{
    const PgAioHandle *operation = operation_in_flight();

    return operation != NULL && operation->num_callbacks == 2 && operation->callbacks[1] == PGAIO_HCB_MD_READV;
}

/*
 * Only the callback of md.c takes a read of no bytes for an error, so it is removed. The buffer manager then sees a
 * short read: it leaves the buffers invalid, wakes their waiters, checks for interrupts, and reads what is missing. A
 * server that was built with assertions would stop, because it expects at least one block.
 */
static inline void
repeat_read(void)
{
    operation_in_flight()->num_callbacks--;
}
