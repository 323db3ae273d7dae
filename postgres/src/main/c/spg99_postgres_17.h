/* What is particular to PostgreSQL 17. Only spg99_postgres.h includes this file, and its rules hold here too. */

/*** postgres.h, fmgr.h ***/

typedef struct
{
    int len;
    int version;
    int funcmaxargs;
    int indexmaxkeys;
    int namedatalen;
    int float8byval;
    char abi_extra[32];
} Pg_magic_struct;

/*** miscadmin.h ***/

#define B_INVALID 0 /* the postmaster has this type */
#define B_BACKEND 1
#define B_AUTOVAC_WORKER 3
#define B_BG_WORKER 4
#define B_STARTUP 11

/*** nodes/nodes.h ***/

#define T_Var 6
#define T_Const 7
#define T_Param 8
#define T_FuncExpr 15
#define T_OpExpr 17
#define T_BoolExpr 21
#define T_RelabelType 27
#define T_SQLValueFunction 40
#define T_TargetEntry 61
#define T_RangeTblRef 62
#define T_JoinExpr 63
#define T_FromExpr 64
#define T_Query 66
#define T_ColumnDef 89
#define T_CreateSchemaStmt 143
#define T_AlterTableStmt 144
#define T_AlterTableCmd 146
#define T_GrantStmt 149
#define T_GrantRoleStmt 152
#define T_CopyStmt 154
#define T_VariableSetStmt 155
#define T_VariableShowStmt 156
#define T_CreateStmt 157
#define T_CreateTableSpaceStmt 159
#define T_CreateExtensionStmt 163
#define T_AlterExtensionStmt 164
#define T_CreateForeignTableStmt 170
#define T_CreateEventTrigStmt 179
#define T_CreateDomainStmt 189
#define T_AlterDomainStmt 148
#define T_CreateRoleStmt 182
#define T_AlterRoleStmt 183
#define T_AlterRoleSetStmt 184
#define T_DropRoleStmt 185
#define T_CreateSeqStmt 186
#define T_DropStmt 194
#define T_TruncateStmt 195
#define T_CommentStmt 196
#define T_SecLabelStmt 197
#define T_DeclareCursorStmt 198
#define T_ClosePortalStmt 199
#define T_FetchStmt 200
#define T_CreateFunctionStmt 205
#define T_AlterFunctionStmt 207
#define T_DoStmt 208
#define T_CallStmt 210
#define T_RenameStmt 212
#define T_AlterObjectSchemaStmt 214
#define T_AlterOwnerStmt 215
#define T_ListenStmt 220
#define T_UnlistenStmt 221
#define T_TransactionStmt 222
#define T_LoadStmt 228
#define T_CreatedbStmt 229
#define T_AlterDatabaseStmt 230
#define T_AlterDatabaseRefreshCollStmt 231
#define T_AlterDatabaseSetStmt 232
#define T_DropdbStmt 233
#define T_AlterSystemStmt 234
#define T_ClusterStmt 235
#define T_VacuumStmt 236
#define T_ExplainStmt 238
#define T_CreateTableAsStmt 239
#define T_RefreshMatViewStmt 240
#define T_DiscardStmt 242
#define T_LockStmt 243
#define T_ConstraintsSetStmt 244
#define T_ReindexStmt 245
#define T_PrepareStmt 249
#define T_ExecuteStmt 250
#define T_DeallocateStmt 251
#define T_DropOwnedStmt 252
#define T_ReassignOwnedStmt 253
#define T_CreatePublicationStmt 258
#define T_AlterPublicationStmt 259
#define T_CreateSubscriptionStmt 260
#define T_AlterSubscriptionStmt 261
#define T_DropSubscriptionStmt 262
#define T_Result 327
#define T_Append 330
#define T_SeqScan 335
#define T_NestLoop 352
#define T_Material 356
#define T_ModifyTableState 392
#define T_IdentifySystemCmd 444
#define T_CreateReplicationSlotCmd 446
#define T_DropReplicationSlotCmd 447
#define T_AlterReplicationSlotCmd 448
#define T_StartReplicationCmd 449

/*** nodes/parsenodes.h, nodes/plannodes.h ***/

#define AT_AddColumn 0
#define AT_SetCompression 13
#define AT_DropColumn 14
#define AT_DropConstraint 23
#define AT_AlterColumnType 25
#define AT_ChangeOwner 27
#define AT_SetLogged 30
#define AT_SetUnLogged 31
#define AT_EnableTrigAll 42
#define AT_DisableTrigAll 43
#define AT_EnableTrigUser 44
#define AT_DisableTrigUser 45
#define AT_DetachPartition 61
#define AT_DetachPartitionFinalize 62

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
    MORE_FIELDS
};

struct PlannedStmt
{
    char skipped_1[8];
    uint64_t queryId;
    char skipped_2[1];
    bool hasModifyingCTE;
    char skipped_3[102];
    Node *utilityStmt;
    int stmt_location;
    int stmt_len;
};

struct Query
{
    char skipped_1[4];
    CmdType commandType;
    char skipped_source[8];
    uint64_t queryId;
    char skipped_2[8];
    Node *utilityStmt;
    char skipped_3[16];
    List *cteList;
    List *rtable;
    List *rteperminfos;
    FromExpr *jointree;
    char skipped_4[24];
    List *targetList;
    char skipped_5[16];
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
    char skipped_2[128];
    uint64_t es_processed;
    char skipped_3[40];
    List *es_auxmodifytables;
    MORE_FIELDS
};

struct LocationLen
{
    int location;
    int length;
};

struct CachedPlanSource
{
    char skipped[16];
    const char *query_string;
    MORE_FIELDS
};

/*** executor/executor.h, executor/instrument.h ***/

struct WalUsage
{
    char skipped[16];
    uint64_t wal_bytes;
};

typedef void (*ExecutorRun_hook_type)(QueryDesc *execution, ScanDirection direction, uint64_t count, bool once);

extern ExecutorRun_hook_type ExecutorRun_hook;
extern void standard_ExecutorRun(QueryDesc *execution, ScanDirection direction, uint64_t count, bool once);

/*** lib/ilist.h, postmaster/bgworker_internals.h ***/

typedef struct slist_node slist_node;

struct slist_node
{
    slist_node *next;
};

typedef struct
{
    slist_node head;
} slist_head;

typedef struct
{
    BackgroundWorker rw_worker;
    char skipped[32];
    slist_node rw_lnode;
} RegisteredBgWorker;

extern slist_head BackgroundWorkerList;

/*** utils/hsearch.h ***/

typedef struct
{
    HTAB *hashp;
    uint32_t curBucket;
    HASHELEMENT *curEntry;
} HASH_SEQ_STATUS;

extern void hash_seq_init(HASH_SEQ_STATUS *status, HTAB *table);
extern void *hash_seq_search(HASH_SEQ_STATUS *status);

/*** storage/lwlock.h, utils/wait_event.h ***/

#define NUM_INDIVIDUAL_LWLOCKS 53
#define WAIT_EVENT_BUFFILE_WRITE 0x0A000005
#define WAIT_EVENT_DATA_FILE_EXTEND 0x0A00000D
#define WAIT_EVENT_DATA_FILE_WRITE 0x0A000014
#define WAIT_EVENT_REORDER_BUFFER_WRITE 0x0A000028
#define WAIT_EVENT_SLRU_WRITE 0x0A000031

/*** replication/slot.h, replication/walsender_private.h ***/

struct ReplicationSlot
{
    slock_t mutex;
    bool in_use;
    pid_t active_pid;
    char skipped_1[8];
    TransactionId effective_catalog_xmin;
    ReplicationSlotPersistentData data;
    char skipped_2[72];
};

struct ReplicationSlotCtlData
{
    ReplicationSlot replication_slots[1];
};

extern Node *replication_parse_result;

/*** utils/backend_status.h ***/

#define STATE_RUNNING 2

/*** libpq/libpq-be.h, libpq/libpq.h ***/

struct Port
{
    int sock;
    char skipped[324];
    char *user_name;
    char *cmdline_options;
    List *guc_options;
    MORE_FIELDS
};

extern int pq_getbytes(char *bytes, size_t length);

/*** catalog/pg_class.h, utils/syscache.h ***/

#define Anum_pg_class_relname 2
#define Anum_pg_class_relnamespace 3
#define Anum_pg_class_relpersistence 16
#define Anum_pg_class_relkind 17
#define Anum_pg_class_relispartition 27

#define AUTHMEMROLEMEM 9
#define AUTHOID 11
#define DATABASEOID 21
#define EVENTTRIGGEROID 26
#define PROCOID 45
#define RELOID 55

/* Adapters: spg99_postgres.h describes them. */

#define ADD_VERSION_OPTION ""
#define MAGIC_BLOCK {sizeof(Pg_magic_struct), 1700, 100, 32, 64, true, "PostgreSQL"}
#define EXECUTOR_RUN_PARAMETERS QueryDesc *execution, ScanDirection direction, uint64_t count, bool once
#define EXECUTOR_RUN_ARGUMENTS execution, direction, count, once
#define SLOT_COLUMNS 19
#define SLOT_INACTIVE_SINCE 15
#define SETS_PARTITIONED_LOGGED true

static inline const char *
last_registered_worker(void)
{
    const slist_node *node = BackgroundWorkerList.head.next;

    if (node == NULL)
        return NULL;
    return ((RegisteredBgWorker *) ((char *) node - offsetof(RegisteredBgWorker, rw_lnode)))->rw_worker.bgw_function_name;
}

static inline bool
take_registered_worker(const char *function, BackgroundWorker *worker)
{
    for (slist_node **link = &BackgroundWorkerList.head.next; *link != NULL; link = &(*link)->next)
    {
        RegisteredBgWorker *entry = (RegisteredBgWorker *) ((char *) *link - offsetof(RegisteredBgWorker, rw_lnode));

        if (strcmp(entry->rw_worker.bgw_function_name, function) == 0)
        {
            *worker = entry->rw_worker;
            *link = (*link)->next;
            return true;
        }
    }
    return false;
}

static inline const Node *
current_replication_command(void)
{
    return replication_parse_result;
}

static inline const Node *
grouped_expression(const RangeTblEntry *entry, int column)
{
    (void) entry;
    (void) column;
    return NULL;
}

static inline int
squashed_length(const LocationLen *constant)
{
    (void) constant;
    return 0;
}

static inline void
set_restart_position(ReplicationSlot *slot, XLogRecPtr position)
{
    slot->data.restart_lsn = position;
}

static inline uint32_t
holdoffs_of_read(uint32_t wait_event)
{
    (void) wait_event;
    return 0;
}

static inline bool
can_repeat_read(void)
{
    return false;
}

static inline void
repeat_read(void)
{
}
