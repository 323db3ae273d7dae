/*
 * Everything that SPG99's C libraries use of PostgreSQL on 64-bit Linux, so that they build without PostgreSQL's
 * headers. Layouts do not change within a major version, and the magic block makes any other version refuse a library.
 *
 * This file has what all supported versions share. It ends by including spg99_postgres_<version>.h, which build.sh
 * chooses. That file has the declarations that differ, and the only code that depends on the version.
 *
 * src/test/c/check-declarations.sh compares each declaration with the real headers. It reads both files, and fails on a
 * line that it does not understand, so these rules hold:
 *
 *  - Names and types are PostgreSQL's own, and a heading names the real header that has them.
 *  - A constant or an enum value is a #define. The type of an enum is an ENUM_TYPE.
 *  - A field whose name begins with "skipped" stands for fields that no library uses.
 *  - A structure that ends with MORE_FIELDS is only the beginning of the real one. Never allocate it or take its size.
 */
#ifndef SPG99_POSTGRES_H
#define SPG99_POSTGRES_H

#include <setjmp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>

_Static_assert(sizeof(void *) == 8, "64-bit only");

#define PGDLLEXPORT __attribute__((visibility("default")))
#define ENUM_TYPE(name) typedef int name
#define MORE_FIELDS

/*** postgres.h ***/

#define BLCKSZ 8192
#define XLOG_BLCKSZ 8192
#define RELSEG_SIZE 131072
#define MAXPGPATH 1024
#define NAMEDATALEN 64
#define STATUS_OK 0

typedef uint32_t Oid;
typedef uint32_t TransactionId;
typedef uint32_t LocalTransactionId;
typedef uint32_t SubTransactionId;
typedef uintptr_t Datum;
typedef struct varlena text;

typedef struct
{
    char data[NAMEDATALEN];
} NameData;

typedef struct
{
    Datum value;
    bool isnull;
} NullableDatum;

/*** fmgr.h ***/

typedef struct
{
    int api_version;
} Pg_finfo_record;

typedef struct FunctionCallInfoBaseData *FunctionCallInfo;
typedef Datum (*PGFunction)(FunctionCallInfo call);

typedef struct
{
    PGFunction fn_addr;
    Oid fn_oid;
    MORE_FIELDS
} FmgrInfo;

typedef struct FunctionCallInfoBaseData
{
    FmgrInfo *flinfo;
    char skipped_1[8];
    struct Node *resultinfo;
    char skipped_2[4];
    bool isnull;
    NullableDatum args[];
} FunctionCallInfoBaseData;

/* Each library that PostgreSQL loads as a module has this once. PostgreSQL compares the block byte by byte. */
#define PG_MODULE_MAGIC                                                                                                \
    PGDLLEXPORT const Pg_magic_struct *Pg_magic_func(void);                                                            \
    const Pg_magic_struct *Pg_magic_func(void)                                                                         \
    {                                                                                                                  \
        static const Pg_magic_struct magic = MAGIC_BLOCK;                                                              \
        return &magic;                                                                                                 \
    }                                                                                                                  \
    extern int takes_the_semicolon

/* Exports a function that SQL can call. */
#define PG_FUNCTION_INFO_V1(name)                                                                                      \
    PGDLLEXPORT const Pg_finfo_record *pg_finfo_##name(void);                                                          \
    const Pg_finfo_record *pg_finfo_##name(void)                                                                       \
    {                                                                                                                  \
        static const Pg_finfo_record record = {1};                                                                     \
        return &record;                                                                                                \
    }                                                                                                                  \
    PGDLLEXPORT Datum name(FunctionCallInfo call)

extern PGDLLEXPORT void _PG_init(void);
extern void *load_external_function(const char *file, const char *name, bool must_exist, void **handle);
extern void load_file(const char *file, bool restricted);
extern struct varlena *pg_detoast_datum(struct varlena *datum);

/*** utils/elog.h ***/

#define LOG 15
#define LOG_SERVER_ONLY 16
#define NOTICE 18
#define WARNING 19
#define ERROR 21
#define FATAL 22

#define ERRCODE_CONNECTION_EXCEPTION 512            /* 08000 */
#define ERRCODE_READ_ONLY_SQL_TRANSACTION 100663618 /* 25006 */
#define ERRCODE_TRANSACTION_TIMEOUT 67240258        /* 25P04 */
#define ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION 514 /* 28000 */
#define ERRCODE_TRANSACTION_ROLLBACK 4              /* 40000 */
#define ERRCODE_NOT_NULL_VIOLATION 33575106         /* 23502 */
#define ERRCODE_UNDEFINED_OBJECT 67137668           /* 42704 */
#define ERRCODE_WRONG_OBJECT_TYPE 151027844         /* 42809 */
#define ERRCODE_INSUFFICIENT_RESOURCES 197          /* 53000 */
#define ERRCODE_DISK_FULL 4293                      /* 53100 */
#define ERRCODE_OUT_OF_MEMORY 8389                  /* 53200 */
#define ERRCODE_TOO_MANY_CONNECTIONS 12485          /* 53300 */
#define ERRCODE_PROGRAM_LIMIT_EXCEEDED 261          /* 54000 */
#define ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE 325 /* 55000 */
#define ERRCODE_CANT_CHANGE_RUNTIME_PARAM 33685829  /* 55P02 */
#define ERRCODE_LOCK_NOT_AVAILABLE 50463045         /* 55P03 */
#define ERRCODE_OPERATOR_INTERVENTION 453           /* 57000 */
#define ERRCODE_ADMIN_SHUTDOWN 16908741             /* 57P01 */

#define ERRCODE_ACTIVE_SQL_TRANSACTION 16777538 /* 25001 */
#define ERRCODE_FEATURE_NOT_SUPPORTED 1088      /* 0A000 */
#define ERRCODE_INSUFFICIENT_PRIVILEGE 16797828 /* 42501 */
#define ERRCODE_OBJECT_IN_USE 100663621         /* 55006 */
#define ERRCODE_SYNTAX_ERROR 16801924           /* 42601 */
#define ERRCODE_IO_ERROR 786949                 /* 58030 */
#define ERRCODE_UNDEFINED_FILE 16908805         /* 58P01 */

typedef struct
{
    int elevel;
    bool output_to_server;
    bool output_to_client;
    bool hide_stmt;
    bool hide_ctx;
    const char *filename;
    int lineno;
    const char *funcname;
    const char *domain;
    const char *context_domain;
    int sqlerrcode;
    char *message;
    char *detail;
    char *detail_log;
    char *hint;
    char skipped[16];
    const char *message_id;
    MORE_FIELDS
} ErrorData;

typedef struct ErrorContextCallback ErrorContextCallback;
typedef void (*emit_log_hook_type)(ErrorData *edata);

extern emit_log_hook_type emit_log_hook;
extern sigjmp_buf *PG_exception_stack;
extern ErrorContextCallback *error_context_stack;
extern bool errstart(int elevel, const char *domain);
extern bool errstart_cold(int elevel, const char *domain);
extern int errcode(int sqlerrcode);
extern int errmsg_internal(const char *format, ...) __attribute__((format(printf, 1, 2)));
extern int errdetail_internal(const char *format, ...) __attribute__((format(printf, 1, 2)));
extern int errhint(const char *format, ...) __attribute__((format(printf, 1, 2)));
extern void errfinish(const char *filename, int lineno, const char *funcname);
extern void FlushErrorState(void);
extern void pg_re_throw(void) __attribute__((noreturn));

/*** miscadmin.h, port.h, utils/pidfile.h ***/

ENUM_TYPE(BackendType);

#define SECURITY_LOCAL_USERID_CHANGE 1
#define SECURITY_RESTRICTED_OPERATION 2

#define LOCK_FILE_LINE_DATA_DIR 2
#define LOCK_FILE_LINE_PORT 4

extern BackendType MyBackendType;
extern int PostmasterPid;
extern int MyProcPid;
extern volatile int InterruptPending;
extern void ProcessInterrupts(void);
extern void pg_usleep(long microseconds);
extern volatile uint32_t InterruptHoldoffCount;
extern volatile uint32_t QueryCancelHoldoffCount;
extern volatile uint32_t CritSectionCount;
extern int NBuffers;
extern int MaxBackends;
extern Oid MyDatabaseId;
extern bool IsBinaryUpgrade;
extern bool MyDatabaseHasLoginEventTriggers;
extern bool process_shared_preload_libraries_in_progress;
extern char my_exec_path[];
extern char pkglib_path[];
extern volatile int InterruptPending;
extern volatile int QueryCancelPending;
extern volatile int ProcDiePending;
extern volatile int TransactionTimeoutPending;
extern volatile int ClientConnectionLost;
extern volatile int LogMemoryContextPending;
extern Oid GetUserId(void);
extern Oid GetSessionUserId(void);
extern Oid GetAuthenticatedUserId(void);
extern bool InNoForceRLSOperation(void);
extern bool superuser(void);
extern bool superuser_arg(Oid role);
extern bool pg_strong_random(void *bytes, size_t length);
extern void ProcessInterrupts(void);
extern void GetUserIdAndSecContext(Oid *user, int *context);
extern void SetUserIdAndSecContext(Oid user, int context);
extern char *GetUserNameFromId(Oid role, bool missing_ok);
extern void SetDataDir(const char *directory);
extern void AddToDataDirLockFile(int line, const char *content);
extern void get_share_path(const char *program, char *path);

/*** nodes/nodes.h, nodes/pg_list.h, nodes/value.h ***/

ENUM_TYPE(NodeTag);

ENUM_TYPE(CmdType);
#define CMD_SELECT 1
#define CMD_UPDATE 2
#define CMD_DELETE 4
#define CMD_UTILITY 6

typedef struct Node
{
    NodeTag type;
} Node;

typedef union
{
    void *ptr_value;
    int int_value;
    Oid oid_value;
} ListCell;

typedef struct
{
    NodeTag type;
    int length;
    int max_length;
    ListCell *elements;
    MORE_FIELDS
} List;

typedef struct
{
    NodeTag type;
    bool boolval;
} Boolean;

typedef struct
{
    NodeTag type;
    char *sval;
} String;

extern void *copyObjectImpl(const void *node);
extern List *lappend(List *list, void *element);

/*** nodes/bitmapset.h, nodes/primnodes.h ***/

ENUM_TYPE(BoolExprType);
#define AND_EXPR 0

ENUM_TYPE(JoinType);
#define JOIN_INNER 0
#define JOIN_LEFT 1

ENUM_TYPE(SQLValueFunctionOp);
#define SVFOP_CURRENT_CATALOG 13

typedef struct Bitmapset Bitmapset;
typedef struct Expr Expr;

typedef struct
{
    char skipped_1[4];
    int varno;
    int16_t varattno;
    char skipped_2[22];
    unsigned int varlevelsup;
    MORE_FIELDS
} Var;

typedef struct
{
    char skipped_1[8];
    Expr *expr;
    int16_t resno;
    char skipped_2[14];
    unsigned int ressortgroupref;
    char skipped_3[6];
    bool resjunk;
    MORE_FIELDS
} TargetEntry;

typedef struct
{
    char skipped_1[4];
    Oid consttype;
    char skipped_2[16];
    Datum constvalue;
    bool constisnull;
    MORE_FIELDS
} Const;

ENUM_TYPE(ParamKind);
#define PARAM_EXTERN 0

typedef struct
{
    char skipped[4];
    ParamKind paramkind;
    int paramid;
    Oid paramtype;
    MORE_FIELDS
} Param;

typedef struct
{
    char skipped_1[4];
    Oid funcid;
    char skipped_2[24];
    List *args;
    MORE_FIELDS
} FuncExpr;

typedef struct
{
    char skipped_1[8];
    Oid opfuncid;
    char skipped_2[20];
    List *args;
    MORE_FIELDS
} OpExpr;

typedef struct
{
    char skipped[4];
    BoolExprType boolop;
    List *args;
    MORE_FIELDS
} BoolExpr;

typedef struct
{
    char skipped[8];
    Expr *arg;
    MORE_FIELDS
} RelabelType;

typedef struct
{
    char skipped[4];
    SQLValueFunctionOp op;
    MORE_FIELDS
} SQLValueFunction;

typedef struct
{
    NodeTag type;
    int rtindex;
} RangeTblRef;

typedef struct
{
    NodeTag type;
    JoinType jointype;
    char skipped_1[8];
    Node *larg;
    Node *rarg;
    char skipped_2[16];
    Node *quals;
    MORE_FIELDS
} JoinExpr;

typedef struct
{
    NodeTag type;
    List *fromlist;
    Node *quals;
} FromExpr;

extern bool bms_is_member(int member, const Bitmapset *set);
extern Bitmapset *bms_make_singleton(int member);
extern int bms_next_member(const Bitmapset *set, int previous);

/*** nodes/parsenodes.h, nodes/plannodes.h, nodes/makefuncs.h ***/

ENUM_TYPE(ObjectType);
#define OBJECT_AGGREGATE 1
#define OBJECT_COLLATION 7
#define OBJECT_CONVERSION 8
#define OBJECT_DATABASE 9
#define OBJECT_DOMAIN 12
#define OBJECT_EVENT_TRIGGER 14
#define OBJECT_EXTENSION 15
#define OBJECT_FOREIGN_SERVER 17
#define OBJECT_FUNCTION 19
#define OBJECT_OPERATOR 25
#define OBJECT_PROCEDURE 29
#define OBJECT_PUBLICATION 30
#define OBJECT_ROLE 33
#define OBJECT_ROUTINE 34
#define OBJECT_SCHEMA 36
#define OBJECT_STATISTIC_EXT 39
#define OBJECT_TSCONFIGURATION 45
#define OBJECT_TSDICTIONARY 46
#define OBJECT_TYPE 49

ENUM_TYPE(AlterTableType);

ENUM_TYPE(TransactionStmtKind);
#define TRANS_STMT_PREPARE 7
#define TRANS_STMT_COMMIT_PREPARED 8
#define TRANS_STMT_ROLLBACK_PREPARED 9

typedef uint64_t AclMode;
#define ACL_SELECT 2
#define ACL_CREATE 512
#define ACL_CONNECT 2048
#define ACL_SET 4096

ENUM_TYPE(DiscardMode);
#define DISCARD_ALL 0
#define DISCARD_SEQUENCES 2

ENUM_TYPE(RoleStmtType);
#define ROLESTMT_USER 1

ENUM_TYPE(RoleSpecType);
#define ROLESPEC_CSTRING 0
ENUM_TYPE(VariableSetKind);
#define VAR_SET_VALUE 0
#define VAR_SET_CURRENT 2
#define VAR_RESET_ALL 5

typedef struct
{
    NodeTag type;
    RoleSpecType roletype;
    char *rolename;
    MORE_FIELDS
} RoleSpec;

typedef struct TypeName TypeName;

typedef struct
{
    NodeTag type;
    char *defnamespace;
    char *defname;
    Node *arg;
    MORE_FIELDS
} DefElem;

extern DefElem *makeDefElem(char *name, Node *arg, int location);

typedef struct
{
    NodeTag type;
    char *extname;
    bool if_not_exists;
    MORE_FIELDS
} CreateExtensionStmt;

typedef struct
{
    NodeTag type;
    char *schemaname;
    RoleSpec *authrole;
    List *schemaElts;
    bool if_not_exists;
} CreateSchemaStmt;

typedef struct
{
    NodeTag type;
    List *objects;
    ObjectType removeType;
    char skipped[4];
    bool missing_ok;
    MORE_FIELDS
} DropStmt;

typedef struct
{
    NodeTag type;
    char *trigname;
    MORE_FIELDS
} CreateEventTrigStmt;

typedef struct
{
    NodeTag type;
    RoleStmtType stmt_type;
    char *role;
    List *options;
} CreateRoleStmt;

typedef struct
{
    NodeTag type;
    RoleSpec *role;
    List *options;
    MORE_FIELDS
} AlterRoleStmt;

typedef struct
{
    NodeTag type;
    List *roles;
    MORE_FIELDS
} DropRoleStmt;

typedef struct
{
    NodeTag type;
    List *roles;
    MORE_FIELDS
} ReassignOwnedStmt;

typedef struct
{
    NodeTag type;
    char *dbname;
    List *options;
} CreatedbStmt;

typedef struct
{
    NodeTag type;
    char *dbname;
    List *options;
} AlterDatabaseStmt;

typedef struct
{
    NodeTag type;
    char *dbname;
} AlterDatabaseRefreshCollStmt;

typedef struct
{
    NodeTag type;
    char *dbname;
    bool missing_ok;
    List *options;
} DropdbStmt;

typedef struct
{
    NodeTag type;
    bool is_grant;
    char skipped_1[7];
    ObjectType objtype;
    List *objects;
    char skipped_2[8];
    List *grantees;
    MORE_FIELDS
} GrantStmt;

typedef struct
{
    NodeTag type;
    ObjectType objtype;
    Node *object;
    MORE_FIELDS
} SecLabelStmt;

typedef struct
{
    NodeTag type;
    ObjectType renameType;
    char skipped[24];
    char *subname;
    char *newname;
    MORE_FIELDS
} RenameStmt;

typedef struct
{
    char skipped[24];
    char *relname;
    bool inh;
    char relpersistence;
    MORE_FIELDS
} RangeVar;

typedef struct
{
    NodeTag type;
    RangeVar *rel;
    MORE_FIELDS
} IntoClause;

typedef struct
{
    NodeTag type;
    RangeVar *sequence;
    MORE_FIELDS
} CreateSeqStmt;

typedef struct
{
    NodeTag type;
    RangeVar *relation;
    List *cmds;
    MORE_FIELDS
} AlterTableStmt;

typedef struct
{
    NodeTag type;
    AlterTableType subtype;
    char *name;
    char skipped[8];
    RoleSpec *newowner;
    Node *def;
    MORE_FIELDS
} AlterTableCmd;

typedef struct
{
    NodeTag type;
    ObjectType objectType;
    RangeVar *relation;
    Node *object;
    RoleSpec *newowner;
} AlterOwnerStmt;

typedef struct
{
    NodeTag type;
    ObjectType objectType;
    RangeVar *relation;
    Node *object;
    char *newschema;
    MORE_FIELDS
} AlterObjectSchemaStmt;

typedef struct
{
    NodeTag type;
    ObjectType objtype;
    Node *object;
    char *comment;
} CommentStmt;

typedef struct
{
    NodeTag type;
    char *priv_name;
    MORE_FIELDS
} AccessPriv;

typedef struct
{
    NodeTag type;
    List *granted_roles;
    List *grantee_roles;
    bool is_grant;
    List *opt;
    RoleSpec *grantor;
    MORE_FIELDS
} GrantRoleStmt;

typedef struct
{
    char skipped[32];
    List *options;
    MORE_FIELDS
} CreateFunctionStmt;

typedef struct
{
    char skipped[16];
    List *actions;
    MORE_FIELDS
} AlterFunctionStmt;

typedef struct
{
    NodeTag type;
    TransactionStmtKind kind;
    MORE_FIELDS
} TransactionStmt;

typedef struct
{
    NodeTag type;
    VariableSetKind kind;
    char *name;
    MORE_FIELDS
} VariableSetStmt;

typedef struct
{
    NodeTag type;
    RoleSpec *role;
    char *database;
    VariableSetStmt *setstmt;
} AlterRoleSetStmt;

typedef struct
{
    NodeTag type;
    char *dbname;
    VariableSetStmt *setstmt;
} AlterDatabaseSetStmt;

typedef struct
{
    NodeTag type;
    DiscardMode target;
} DiscardStmt;

typedef struct
{
    char skipped[32];
    bool is_from;
    MORE_FIELDS
} CopyStmt;

typedef struct
{
    NodeTag type;
    List *relations;
    int mode;
    MORE_FIELDS
} LockStmt;

typedef struct
{
    NodeTag type;
    char *conditionname;
} ListenStmt;

typedef struct
{
    NodeTag type;
    char *conditionname;
} UnlistenStmt;

typedef struct
{
    NodeTag type;
    char *name;
    List *argtypes;
    Node *query;
} PrepareStmt;

typedef struct
{
    NodeTag type;
    char *name;
    MORE_FIELDS
} ExecuteStmt;

typedef struct
{
    NodeTag type;
    char *name;
    MORE_FIELDS
} DeallocateStmt;

typedef struct
{
    NodeTag type;
    Node *query;
    MORE_FIELDS
} ExplainStmt;

typedef struct
{
    NodeTag type;
    Node *query;
    IntoClause *into;
    MORE_FIELDS
} CreateTableAsStmt;

typedef struct
{
    NodeTag type;
    Node *stmt;
    MORE_FIELDS
} RawStmt;

typedef struct
{
    NodeTag type;
    char *colname;
    char skipped[8];
    char *compression;
    char skipped2[16];
    Node *raw_default;
    MORE_FIELDS
} ColumnDef;

typedef struct
{
    NodeTag type;
    RangeVar *relation;
    List *tableElts;
    MORE_FIELDS
} CreateStmt;

typedef struct PlannedStmt PlannedStmt;
typedef struct Query Query;

ENUM_TYPE(RTEKind);
#define RTE_RELATION 0
#define RTE_SUBQUERY 1
#define RTE_CTE 6

typedef struct RangeTblEntry RangeTblEntry;

typedef struct
{
    char skipped_1[8];
    char *ctename;
    char skipped_2[16];
    Node *ctequery;
    MORE_FIELDS
} CommonTableExpr;

typedef struct
{
    NodeTag type;
    Oid relid;
    char skipped[8];
    AclMode requiredPerms;
    Oid checkAsUser;
    Bitmapset *selectedCols;
    Bitmapset *insertedCols;
    MORE_FIELDS
} RTEPermissionInfo;

typedef struct Plan
{
    NodeTag type;
    char skipped_1[44];
    List *targetlist;
    List *qual;
    struct Plan *lefttree;
    struct Plan *righttree;
    char skipped_2[24];
} Plan;

typedef struct
{
    char skipped[112];
    List *appendplans;
    MORE_FIELDS
} Append;

typedef struct
{
    char skipped[112];
    List *joinqual;
    MORE_FIELDS
} Join;

typedef struct
{
    Plan plan;
    CmdType operation;
    char skipped[12];
    bool partColsUpdated;
    List *resultRelations;
    MORE_FIELDS
} ModifyTable;

typedef struct
{
    NodeTag type;
    List *options;
    List *rels;
    bool is_vacuumcmd;
} VacuumStmt;

typedef struct
{
    NodeTag type;
    RangeVar *relation;
    Oid oid;
    List *va_cols;
} VacuumRelation;

typedef struct
{
    char skipped[24];
    List *params;
} ReindexStmt;

typedef struct
{
    NodeTag type;
    bool concurrent;
    bool skipData;
    MORE_FIELDS
} RefreshMatViewStmt;

/*** nodes/execnodes.h ***/

typedef struct EState EState;

typedef struct
{
    NodeTag type;
    Plan *plan;
    char skipped[184];
} PlanState;

typedef struct
{
    PlanState ps;
    char skipped[5];
    bool mt_done;
    MORE_FIELDS
} ModifyTableState;

/*** parser/parser.h, commands/prepare.h, utils/snapmgr.h ***/

ENUM_TYPE(RawParseMode);
#define RAW_PARSE_DEFAULT 0

typedef struct SnapshotData *Snapshot;

typedef struct
{
    char skipped[8];
    const char *p_sourcetext;
    MORE_FIELDS
} ParseState;

typedef struct CachedPlanSource CachedPlanSource;

typedef struct
{
    char skipped[64];
    CachedPlanSource *plansource;
    bool from_sql;
    MORE_FIELDS
} PreparedStatement;

extern List *raw_parser(const char *text, RawParseMode mode);
extern ParseState *make_parsestate(ParseState *parent);
extern void PrepareQuery(ParseState *state, PrepareStmt *statement, int location, int length);
extern PreparedStatement *FetchPreparedStatement(const char *name, bool must_exist);
extern void DropPreparedStatement(const char *name, bool must_exist);
extern Snapshot GetTransactionSnapshot(void);
extern void PushActiveSnapshot(Snapshot snapshot);
extern void PopActiveSnapshot(void);
extern void InvalidateCatalogSnapshot(void);

/*** parser/analyze.h, nodes/queryjumble.h, executor/executor.h, tcop/tcopprot.h ***/

ENUM_TYPE(CommandDest);
#define DestNone 0

extern CommandDest whereToSendOutput;

typedef struct LocationLen LocationLen;

typedef struct
{
    char skipped[16];
    LocationLen *clocations;
    int clocations_buf_size;
    int clocations_count;
    MORE_FIELDS
} JumbleState;

typedef struct
{
    CmdType operation;
    PlannedStmt *plannedstmt;
    const char *sourceText;
    char skipped_2[56];
    EState *estate;
    PlanState *planstate;
    MORE_FIELDS
} QueryDesc;

typedef void (*post_parse_analyze_hook_type)(ParseState *parser, Query *query, JumbleState *jumble);
typedef void (*ExecutorEnd_hook_type)(QueryDesc *execution);

extern post_parse_analyze_hook_type post_parse_analyze_hook;
extern ExecutorEnd_hook_type ExecutorEnd_hook;
typedef bool (*ExecutorCheckPerms_hook_type)(List *range_table, List *accesses, bool reports);
extern ExecutorCheckPerms_hook_type ExecutorCheckPerms_hook;
extern const char *debug_query_string;
extern void standard_ExecutorEnd(QueryDesc *execution);

ENUM_TYPE(ScanDirection);

typedef void (*ExecutorFinish_hook_type)(QueryDesc *execution);

extern ExecutorFinish_hook_type ExecutorFinish_hook;
extern void standard_ExecutorFinish(QueryDesc *execution);

/*** executor/instrument.h ***/

typedef struct WalUsage WalUsage;

extern WalUsage pgWalUsage;

/*** parser/scanner.h, common/keywords.h ***/

typedef struct ScanKeywordList ScanKeywordList;
typedef void *core_yyscan_t;

typedef union
{
    char *str;
} core_YYSTYPE;

typedef struct
{
    char *scanbuf;
    char skipped_1[28];
    bool escape_string_warning;
    char skipped_2[51];
} core_yy_extra_type;

extern const ScanKeywordList ScanKeywords;
extern const uint16_t ScanKeywordTokens[];
extern core_yyscan_t scanner_init(const char *text, core_yy_extra_type *state, const ScanKeywordList *keywords,
                                  const uint16_t *tokens);
extern int core_yylex(core_YYSTYPE *value, int *location, core_yyscan_t scanner);
extern void scanner_finish(core_yyscan_t scanner);

/*** tcop/pquery.h ***/

typedef struct PortalData *Portal;

extern Portal ActivePortal;

/*** tcop/utility.h, tcop/cmdtag.h, nodes/params.h ***/

ENUM_TYPE(ProcessUtilityContext);
#define PROCESS_UTILITY_TOPLEVEL 0
#define PROCESS_UTILITY_SUBCOMMAND 3

ENUM_TYPE(CommandTag);

typedef struct
{
    Datum value;
    bool isnull;
    char skipped[7];
} ParamExternData;

typedef struct ParamListInfoData
{
    char skipped[56];
    int numParams;
    ParamExternData params[];
} ParamListInfoData;

typedef struct QueryCompletion
{
    CommandTag commandTag;
    uint64_t nprocessed;
} QueryCompletion;

typedef struct ParamListInfoData *ParamListInfo;
typedef struct QueryEnvironment QueryEnvironment;
typedef struct _DestReceiver DestReceiver;
typedef void (*ProcessUtility_hook_type)(PlannedStmt *planned, const char *query, bool read_only_tree,
                                         ProcessUtilityContext context, ParamListInfo parameters,
                                         QueryEnvironment *environment, DestReceiver *destination,
                                         QueryCompletion *completion);

extern ProcessUtility_hook_type ProcessUtility_hook;
extern CommandTag CreateCommandTag(Node *statement);
extern CommandTag GetCommandTagEnum(const char *name);
extern const char *GetCommandTagName(CommandTag tag);
extern void PreventCommandIfReadOnly(const char *command);
extern void standard_ProcessUtility(PlannedStmt *planned, const char *query, bool read_only_tree,
                                    ProcessUtilityContext context, ParamListInfo parameters,
                                    QueryEnvironment *environment, DestReceiver *destination,
                                    QueryCompletion *completion);

/*** access/sysattr.h, commands/defrem.h, nodes/nodeFuncs.h, optimizer/planner.h, rewrite/rewriteHandler.h ***/

#define FirstLowInvalidHeapAttributeNumber -7
#define QTW_IGNORE_RT_SUBQUERIES 1
#define QTW_IGNORE_CTE_SUBQUERIES 2
#define QTW_IGNORE_JOINALIASES 4

typedef bool (*tree_walker_callback)(Node *node, void *context);
typedef PlannedStmt *(*planner_hook_type)(Query *query, const char *text, int options, ParamListInfo parameters);

extern planner_hook_type planner_hook;
extern PlannedStmt *standard_planner(Query *query, const char *text, int options, ParamListInfo parameters);
extern bool expression_tree_walker_impl(Node *node, tree_walker_callback walker, void *context);
extern bool query_tree_walker_impl(Query *query, tree_walker_callback walker, void *context, int flags);
extern Query *transformTopLevelStmt(ParseState *parser, RawStmt *statement);
extern List *QueryRewrite(Query *query);
extern char *defGetString(DefElem *option);
extern bool defGetBoolean(DefElem *option);
extern Oid get_am_oid(const char *name, bool missing_ok);

/*** lib/ilist.h ***/

typedef struct dlist_node dlist_node;

struct dlist_node
{
    dlist_node *prev;
    dlist_node *next;
};

/*** optimizer/planner.h ***/

typedef PlannedStmt *(*planner_hook_type)(Query *query, const char *source, int options, ParamListInfo parameters);

extern planner_hook_type planner_hook;
extern PlannedStmt *standard_planner(Query *query, const char *source, int options, ParamListInfo parameters);

/*** nodes/pathnodes.h, optimizer/plancat.h ***/

typedef struct PlannerInfo PlannerInfo;

typedef struct
{
    char skipped[240];
    int rel_parallel_workers;
    MORE_FIELDS
} RelOptInfo;

typedef void (*get_relation_info_hook_type)(PlannerInfo *root, Oid relation, bool is_parent, RelOptInfo *info);

extern get_relation_info_hook_type get_relation_info_hook;

/*** postmaster/bgworker.h, postmaster/bgworker_internals.h, storage/pmsignal.h ***/

typedef struct BackgroundWorkerHandle BackgroundWorkerHandle;

typedef struct
{
    char skipped_1[1228];
    char bgw_function_name[96];
    Datum bgw_main_arg;
    char skipped_2[136];
} BackgroundWorker;

extern bool RegisterDynamicBackgroundWorker(BackgroundWorker *worker, BackgroundWorkerHandle **handle);
extern bool PostmasterIsAliveInternal(void);

/*** replication/walreceiver.h ***/

typedef struct WalReceiverConn WalReceiverConn;
typedef WalReceiverConn *(*walrcv_connect_fn)(const char *conninfo, bool replication, bool logical,
                                              bool must_use_password, const char *name, char **error);
typedef void (*walrcv_check_conninfo_fn)(const char *conninfo, bool must_use_password);

typedef struct Tuplestorestate Tuplestorestate;

typedef struct WalRcvExecResult
{
    char skipped[16];
    Tuplestorestate *tuplestore;
    MORE_FIELDS
} WalRcvExecResult;

typedef WalRcvExecResult *(*walrcv_exec_fn)(WalReceiverConn *connection, const char *query, int columns, const Oid *types);
typedef void (*walrcv_disconnect_fn)(WalReceiverConn *connection);

typedef struct
{
    walrcv_connect_fn walrcv_connect;
    walrcv_check_conninfo_fn walrcv_check_conninfo;
    char skipped[104];
    walrcv_exec_fn walrcv_exec;
    walrcv_disconnect_fn walrcv_disconnect;
} WalReceiverFunctionsType;

extern WalReceiverFunctionsType *WalReceiverFunctions;

/*** nodes/memnodes.h, utils/memutils.h, utils/palloc.h ***/

typedef struct MemoryContextData *MemoryContext;

typedef struct MemoryContextData
{
    char skipped[32];
    MemoryContext firstchild;
    MemoryContext prevchild;
    MemoryContext nextchild;
    const char *name;
    const char *ident;
    MORE_FIELDS
} MemoryContextData;

extern MemoryContext TopMemoryContext;
extern MemoryContext TopTransactionContext;
extern MemoryContext CurrentMemoryContext;
extern void *MemoryContextAlloc(MemoryContext context, size_t size);
extern char *MemoryContextStrdup(MemoryContext context, const char *text);
extern void *palloc(size_t size);
extern char *psprintf(const char *format, ...) __attribute__((format(printf, 1, 2)));
extern char *pstrdup(const char *text);
extern char *pnstrdup(const char *text, size_t length);
extern void pfree(void *pointer);

/*** utils/hsearch.h ***/

ENUM_TYPE(HASHACTION);
#define HASH_FIND 0
#define HASH_ENTER 1
#define HASH_REMOVE 2

typedef struct HTAB HTAB;
typedef struct HASHELEMENT HASHELEMENT;

extern long hash_get_num_entries(HTAB *table);
extern void *hash_search(HTAB *table, const void *key, HASHACTION action, bool *found);

/*** utils/guc.h, utils/guc_tables.h ***/

ENUM_TYPE(GucContext);
#define PGC_INTERNAL 0
#define PGC_POSTMASTER 1
#define PGC_SU_BACKEND 3
#define PGC_BACKEND 4
#define PGC_SUSET 5
#define PGC_USERSET 6

ENUM_TYPE(GucSource);
#define PGC_S_DEFAULT 0
#define PGC_S_ARGV 4
#define PGC_S_GLOBAL 5
#define PGC_S_DATABASE_USER 8
#define PGC_S_CLIENT 9
#define PGC_S_OVERRIDE 10
#define PGC_S_INTERACTIVE 11
#define PGC_S_SESSION 13

ENUM_TYPE(GucAction);
#define GUC_ACTION_SAVE 2

#define PGC_ENUM 4

#define GUC_NO_SHOW_ALL 0x0004
#define GUC_NO_RESET_ALL 0x0010
#define GUC_REPORT 0x0040
#define GUC_CUSTOM_PLACEHOLDER 0x0200
#define GUC_SUPERUSER_ONLY 0x0400
#define GUC_UNIT_MB 0x04000000

typedef struct guc_stack GucStack;
typedef struct ArrayType ArrayType;
typedef bool (*GucBoolCheckHook)(bool *value, void **extra, GucSource source);
typedef void (*GucBoolAssignHook)(bool value, void *extra);
typedef bool (*GucIntCheckHook)(int *value, void **extra, GucSource source);
typedef void (*GucIntAssignHook)(int value, void *extra);
typedef const char *(*GucShowHook)(void);

struct config_generic
{
    const char *name;
    GucContext context;
    char skipped_1[20];
    int flags;
    unsigned int vartype; /* enum config_type */
    int status;
    GucSource source;
    GucSource reset_source;
    GucContext scontext;
    GucContext reset_scontext;
    Oid srole;
    Oid reset_srole;
    GucStack *stack;
    void *extra;
    dlist_node nondef_link;
    char skipped_2[40];
};

struct config_bool
{
    struct config_generic gen;
    bool *variable;
    bool boot_val;
    GucBoolCheckHook check_hook;
    MORE_FIELDS
};

struct config_enum_entry
{
    const char *name;
    int val;
    bool hidden;
};

struct config_enum
{
    struct config_generic gen;
    int *variable;
    int boot_val;
    const struct config_enum_entry *options;
    bool (*check_hook)(int *value, void **extra, GucSource source);
    MORE_FIELDS
};

struct config_string
{
    struct config_generic gen;
    char **variable;
    char skipped[24];
    GucShowHook show_hook;
    char *reset_val;
    MORE_FIELDS
};

extern struct config_generic *find_option(const char *name, bool create_placeholders, bool skip_errors, int elevel);
extern struct config_generic **get_guc_variables(int *count);
extern char *ShowGUCOption(struct config_generic *record, bool use_units);
extern char *cluster_name;
extern const char *GetConfigOption(const char *name, bool missing_ok, bool restrict_privileged);
extern const char *GetConfigOptionResetString(const char *name);
extern void SetConfigOption(const char *name, const char *value, GucContext context, GucSource source);
extern int set_config_option(const char *name, const char *value, GucContext context, GucSource source,
                             GucAction action, bool changes, int elevel, bool is_reload);
extern void DefineCustomBoolVariable(const char *name, const char *description, const char *details, bool *variable,
                                     bool initial, GucContext context, int flags, GucBoolCheckHook check,
                                     GucBoolAssignHook assign, GucShowHook show);
extern void DefineCustomIntVariable(const char *name, const char *description, const char *details, int *variable,
                                    int initial, int least, int most, GucContext context, int flags,
                                    GucIntCheckHook check, GucIntAssignHook assign, GucShowHook show);
extern void guc_free(void *pointer);
extern int NewGUCNestLevel(void);
extern void RestrictSearchPath(void);
extern void AtEOXact_GUC(bool committed, int level);
extern char *ExtractSetVariableArgs(VariableSetStmt *statement);
extern void TransformGUCArray(ArrayType *array, List **names, List **values);
extern ArrayType *GUCArrayAdd(ArrayType *array, const char *name, const char *value);
extern ArrayType *GUCArrayDelete(ArrayType *array, const char *name);

typedef bool (*GucStringCheckHook)(char **value, void **extra, GucSource source);
typedef void (*GucStringAssignHook)(const char *value, void *extra);

extern char *application_name;
extern char *GUC_check_errhint_string;
extern void DefineCustomStringVariable(const char *name, const char *description, const char *details, char **variable,
                                       const char *initial, GucContext context, int flags, GucStringCheckHook check,
                                       GucStringAssignHook assign, GucShowHook show);

/*** access/toast_compression.h ***/

#define TOAST_PGLZ_COMPRESSION 112 /* 'p' */
#define TOAST_LZ4_COMPRESSION 108  /* 'l' */

/*** access/xact.h ***/

/* The libraries rely on the order: the events that end a transaction come before those that announce an end. */
ENUM_TYPE(XactEvent);
#define XACT_EVENT_COMMIT 0
#define XACT_EVENT_PARALLEL_COMMIT 1
#define XACT_EVENT_ABORT 2
#define XACT_EVENT_PARALLEL_ABORT 3
#define XACT_EVENT_PREPARE 4
#define XACT_EVENT_PRE_COMMIT 5
#define XACT_EVENT_PRE_PREPARE 7

#define SYNCHRONOUS_COMMIT_OFF 0
#define SYNCHRONOUS_COMMIT_LOCAL_FLUSH 1
#define SYNCHRONOUS_COMMIT_REMOTE_WRITE 2
#define SYNCHRONOUS_COMMIT_REMOTE_FLUSH 3 /* "on" */
#define SYNCHRONOUS_COMMIT_REMOTE_APPLY 4

ENUM_TYPE(SubXactEvent);
#define SUBXACT_EVENT_ABORT_SUB 2

typedef int64_t TimestampTz;
typedef void (*XactCallback)(XactEvent event, void *argument);
typedef void (*SubXactCallback)(SubXactEvent event, SubTransactionId own, SubTransactionId parent, void *argument);

extern int synchronous_commit;
extern bool XactReadOnly;
extern void RegisterXactCallback(XactCallback callback, void *argument);
extern int GetCurrentTransactionNestLevel(void);
extern bool IsTransactionBlock(void);
extern bool IsInTransactionBlock(bool top_level);
extern void PreventInTransactionBlock(bool top_level, const char *command);
extern bool IsTransactionState(void);
extern TransactionId GetTopTransactionId(void);
extern TransactionId GetTopTransactionIdIfAny(void);
extern void RegisterSubXactCallback(SubXactCallback callback, void *argument);
extern SubTransactionId GetCurrentSubTransactionId(void);
extern TimestampTz GetCurrentStatementStartTimestamp(void);
extern void StartTransactionCommand(void);
extern void CommitTransactionCommand(void);
extern void AbortCurrentTransaction(void);
extern bool IsInParallelMode(void);
extern void CommandCounterIncrement(void);

/*** access/transam.h ***/

extern void AdvanceNextFullTransactionIdPastXid(TransactionId xid);

/*** access/multixact.h ***/

typedef uint32_t MultiXactId;
typedef uint32_t MultiXactOffset;

ENUM_TYPE(MultiXactStatus);
#define MultiXactStatusForKeyShare 0

extern void MultiXactAdvanceNextMXact(MultiXactId least, MultiXactOffset least_offset);
extern void MultiXactIdSetOldestMember(void);
extern MultiXactId MultiXactIdCreate(TransactionId a, MultiXactStatus of_a, TransactionId b, MultiXactStatus of_b);

/*** utils/resowner.h ***/

ENUM_TYPE(ResourceReleasePhase);
#define RESOURCE_RELEASE_AFTER_LOCKS 3

typedef void (*ResourceReleaseCallback)(ResourceReleasePhase phase, bool committed, bool top_level, void *argument);

extern void RegisterResourceReleaseCallback(ResourceReleaseCallback callback, void *argument);

/*** access/parallel.h ***/

extern int ParallelWorkerNumber; /* -1 in any other process */

/*** access/xlog.h, catalog/pg_control.h ***/

typedef uint64_t XLogRecPtr;

typedef struct
{
    uint64_t system_identifier;
    char skipped[288];
} ControlFileData;

/* The end of the last record that this backend wrote. While the backend waits for the quorum, that is its commit. */
extern XLogRecPtr XactLastRecEnd;
extern bool RecoveryInProgress(void);

/*** access/xlogrecovery.h, utils/pg_lsn.h, utils/timestamp.h ***/

extern uint32_t recoveryTargetTLI;
extern XLogRecPtr GetXLogReplayRecPtr(uint32_t *timeline);
extern XLogRecPtr pg_lsn_in_internal(const char *text, bool *invalid);
extern TimestampTz PgStartTime;

extern TimestampTz GetCurrentTimestamp(void);
extern const char *timestamptz_to_str(TimestampTz time);

/*** utils/timeout.h ***/

ENUM_TYPE(TimeoutId);
#define USER_TIMEOUT 13

typedef void (*timeout_handler_proc)(void);

extern TimeoutId RegisterTimeout(TimeoutId id, timeout_handler_proc handler);
extern void enable_timeout_every(TimeoutId id, TimestampTz first, int interval_ms);
extern void disable_timeout(TimeoutId id, bool keep_indicator);
extern bool get_timeout_active(TimeoutId id);

/*** replication/message.h ***/

extern XLogRecPtr LogLogicalMessage(const char *prefix, const char *message, size_t size, bool transactional,
                                    bool flush);

/*** replication/syncrep.h, replication/walsender_private.h ***/

#define SYNC_REP_WAIT_FLUSH 1

typedef struct
{
    char skipped[48];
    XLogRecPtr lsn[3];
    MORE_FIELDS
} WalSndCtlData;

extern WalSndCtlData *WalSndCtl;

/*** replication/walsender.h, nodes/replnodes.h ***/

ENUM_TYPE(ReplicationKind);
#define REPLICATION_KIND_LOGICAL 1

typedef struct
{
    NodeTag type;
    char *slotname;
    ReplicationKind kind;
    char *plugin;
    bool temporary;
    MORE_FIELDS
} CreateReplicationSlotCmd;

typedef struct
{
    NodeTag type;
    char *slotname;
    MORE_FIELDS
} DropReplicationSlotCmd;

typedef struct
{
    NodeTag type;
    char *slotname;
    MORE_FIELDS
} AlterReplicationSlotCmd;

typedef struct
{
    NodeTag type;
    ReplicationKind kind;
    char *slotname;
    MORE_FIELDS
} StartReplicationCmd;

extern bool am_db_walsender;
extern int max_wal_senders;

/*** access/xlogreader.h, access/xlogutils.h, access/heapam_xlog.h ***/

#define WAL_LEVEL_LOGICAL 2
#define XLREAD_FAIL -1
#define RM_HEAP2_ID 9
#define XLOG_HEAP_OPMASK 0x70
#define XLOG_HEAP2_REWRITE 0x00

typedef struct XLogReaderState XLogReaderState;
typedef int (*XLogPageReadCB)(XLogReaderState *reader, XLogRecPtr page, int needed, XLogRecPtr record, char *buffer);

typedef struct
{
    XLogPageReadCB page_read;
    void (*segment_open)(XLogReaderState *reader, uint64_t segment, uint32_t *timeline);
    void (*segment_close)(XLogReaderState *reader);
} XLogReaderRoutine;

struct XLogReaderState
{
    XLogReaderRoutine routine;
    char skipped[24];
    XLogRecPtr EndRecPtr;
    MORE_FIELDS
};

typedef struct
{
    char skipped[16];
    uint8_t xl_info;
    uint8_t xl_rmid;
    MORE_FIELDS
} XLogRecord;

extern int wal_level;
extern int wal_segment_size;

extern XLogRecPtr GetFlushRecPtr(uint32_t *timeline);
extern XLogRecPtr GetXLogInsertRecPtr(void);
extern XLogReaderState *XLogReaderAllocate(int segment_size, const char *path, XLogReaderRoutine *routine, void *state);
extern void XLogBeginRead(XLogReaderState *reader, XLogRecPtr position);
extern XLogRecord *XLogReadRecord(XLogReaderState *reader, char **problem);
extern void XLogReaderFree(XLogReaderState *reader);
extern int read_local_xlog_page(XLogReaderState *reader, XLogRecPtr page, int needed, XLogRecPtr record, char *buffer);
extern void wal_segment_open(XLogReaderState *reader, uint64_t segment, uint32_t *timeline);
extern void wal_segment_close(XLogReaderState *reader);
extern void heap_xlog_logical_rewrite(XLogReaderState *reader);

/*** access/xlog_internal.h, access/xloginsert.h, catalog/storage.h, storage/bufmgr.h, storage/smgr.h ***/

#define RM_SEQ_ID 15
#define INVALID_PROC_NUMBER -1
#define BUFFER_LOCK_SHARE 1
#define BUFFER_LOCK_EXCLUSIVE 2

ENUM_TYPE(ForkNumber);
#define INIT_FORKNUM 3

ENUM_TYPE(ReadBufferMode);
#define RBM_NORMAL 0

typedef uint32_t BlockNumber;
typedef int Buffer;
typedef struct BufferAccessStrategyData *BufferAccessStrategy;
typedef struct SMgrRelationData *SMgrRelation;

typedef struct
{
    Oid spcOid;
    Oid dbOid;
    Oid relNumber;
} RelFileLocator;

typedef struct
{
    const char *rm_name;
    void (*rm_redo)(XLogReaderState *record);
    char skipped[48];
} RmgrData;

#define RM_MIN_CUSTOM_ID 128
#define RM_MAX_CUSTOM_ID 255

extern RmgrData RmgrTable[];
extern void XLogRecGetBlockTag(XLogReaderState *record, uint8_t id, RelFileLocator *file, ForkNumber *fork,
                               BlockNumber *block);
extern int smgrGetPendingDeletes(bool at_commit, RelFileLocator **files);
extern SMgrRelation smgropen(RelFileLocator file, int process);
extern bool smgrexists(SMgrRelation storage, ForkNumber fork);
extern BlockNumber smgrnblocks(SMgrRelation storage, ForkNumber fork);
extern Buffer ReadBufferWithoutRelcache(RelFileLocator file, ForkNumber fork, BlockNumber block, ReadBufferMode mode,
                                        BufferAccessStrategy strategy, bool permanent);
extern XLogRecPtr BufferGetLSNAtomic(Buffer buffer);
extern XLogRecPtr log_newpage_buffer(Buffer buffer, bool standard_layout);
extern void MarkBufferDirty(Buffer buffer);
extern void LockBuffer(Buffer buffer, int mode);
extern void FlushOneBuffer(Buffer buffer);
extern void UnlockReleaseBuffer(Buffer buffer);

/*** storage/lwlock.h, storage/spin.h, utils/wait_event.h ***/

#define PG_WAIT_LWLOCK 0x01000000

ENUM_TYPE(LWLockMode);
#define LW_EXCLUSIVE 0

#ifdef __x86_64__
typedef unsigned char slock_t;
#else
typedef int slock_t;
#endif

typedef struct
{
    uint32_t skipped[4];
} LWLock;

typedef union
{
    LWLock lock;
    char skipped[128];
} LWLockPadded;

extern LWLockPadded *MainLWLockArray;
extern uint32_t *my_wait_event_info;

extern uint32_t WaitEventExtensionNew(const char *name);
extern const char *GetLWLockIdentifier(uint32_t kind, uint16_t number);
extern bool LWLockAcquire(LWLock *lock, LWLockMode mode);
extern void LWLockRelease(LWLock *lock);
extern int s_lock(volatile slock_t *lock, const char *file, int line, const char *function);

/*** replication/slot.h ***/

ENUM_TYPE(ReplicationSlotPersistency);
#define RS_PERSISTENT 0
#define RS_EPHEMERAL 1

typedef struct
{
    NameData name;
    Oid database;
    ReplicationSlotPersistency persistency;
    TransactionId xmin;
    TransactionId catalog_xmin;
    XLogRecPtr restart_lsn;
    char skipped[8];
    XLogRecPtr confirmed_flush;
    XLogRecPtr two_phase_at;
    bool two_phase;
    NameData plugin;
    char synced;
    bool failover;
} ReplicationSlotPersistentData;

typedef struct ReplicationSlot ReplicationSlot;
typedef struct ReplicationSlotCtlData ReplicationSlotCtlData;

extern ReplicationSlotCtlData *ReplicationSlotCtl;
extern ReplicationSlot *MyReplicationSlot;
extern int max_replication_slots;

extern void CheckSlotPermissions(void);
extern ReplicationSlot *SearchNamedReplicationSlot(const char *name, bool need_lock);
extern void ReplicationSlotCreate(const char *name, bool logical, ReplicationSlotPersistency persistency,
                                  bool two_phase, bool failover, bool synced);
extern bool ReplicationSlotsCountDBSlots(Oid database, int *slots, int *active);
extern void ReplicationSlotPersist(void);
extern void ReplicationSlotRelease(void);
extern void ReplicationSlotsComputeRequiredXmin(bool already_locked);
extern void ReplicationSlotsComputeRequiredLSN(void);

/*** replication/logical.h, replication/output_plugin.h ***/

typedef struct OutputPluginOptions OutputPluginOptions;
typedef struct ReorderBufferTXN ReorderBufferTXN;
typedef struct ReorderBufferChange ReorderBufferChange;
typedef struct RelationData *Relation;

typedef struct
{
    char skipped[16];
    XLogReaderState *reader;
    MORE_FIELDS
} LogicalDecodingContext;

typedef void (*LogicalDecodeChangeCB)(LogicalDecodingContext *context, ReorderBufferTXN *transaction, Relation table,
                                      ReorderBufferChange *change);
typedef void (*LogicalDecodeTruncateCB)(LogicalDecodingContext *context, ReorderBufferTXN *transaction, int count,
                                        Relation *tables, ReorderBufferChange *change);
typedef void (*LogicalDecodeMessageCB)(LogicalDecodingContext *context, ReorderBufferTXN *transaction,
                                       XLogRecPtr position, bool transactional, const char *prefix, size_t size,
                                       const char *content);

typedef struct
{
    void (*startup_cb)(LogicalDecodingContext *context, OutputPluginOptions *options, bool creates_slot);
    char skipped_1[8];
    LogicalDecodeChangeCB change_cb;
    LogicalDecodeTruncateCB truncate_cb;
    char skipped_2[8];
    LogicalDecodeMessageCB message_cb;
    char skipped_3[96];
    LogicalDecodeChangeCB stream_change_cb;
    LogicalDecodeMessageCB stream_message_cb;
    LogicalDecodeTruncateCB stream_truncate_cb;
} OutputPluginCallbacks;

typedef void (*LogicalOutputPluginInit)(OutputPluginCallbacks *callbacks);

extern PGDLLEXPORT void _PG_output_plugin_init(OutputPluginCallbacks *callbacks);

/*** libpq/auth.h, libpq/libpq-be.h, libpq/libpq.h ***/

typedef struct Port Port;

typedef struct
{
    void (*comm_reset)(void);
    int (*flush)(void);
    int (*flush_if_writable)(void);
    bool (*is_send_pending)(void);
    int (*putmessage)(char type, const char *bytes, size_t length);
    void (*putmessage_noblock)(char type, const char *bytes, size_t length);
} PQcommMethods;

typedef void (*ClientAuthentication_hook_type)(Port *port, int status);

extern ClientAuthentication_hook_type ClientAuthentication_hook;
extern Port *MyProcPort;
extern const PQcommMethods *PqCommMethods;
extern ssize_t pq_buffer_remaining_data(void);
extern void pq_startmsgread(void);
extern void pq_endmsgread(void);
extern void be_tls_get_peer_serial(Port *port, char *serial, size_t size);

/*** storage/proc.h, storage/procarray.h, storage/latch.h, postmaster/autovacuum.h ***/

typedef struct
{
    char skipped[68];
    struct
    {
        int procNumber;
        LocalTransactionId lxid;
    } vxid;
    MORE_FIELDS
} PGPROC;

typedef struct Latch Latch;

extern PGPROC *MyProc;
extern Latch *MyLatch;
extern bool autovacuum_start_daemon; /* the setting "autovacuum" */
extern void SetLatch(Latch *latch);
extern PGPROC *BackendPidGetProc(int pid);
extern void TerminateOtherDBBackends(Oid database);
extern bool CountOtherDBBackends(Oid database, int *backends, int *prepared);

/*** storage/ipc.h, storage/shmem.h, storage/lmgr.h, storage/bufmgr.h ***/

#define NoLock 0
#define AccessShareLock 1
#define RowExclusiveLock 3
#define ShareUpdateExclusiveLock 4
#define AccessExclusiveLock 8

typedef int LOCKMODE;
typedef void (*shmem_request_hook_type)(void);
typedef void (*shmem_startup_hook_type)(void);

extern shmem_request_hook_type shmem_request_hook;
extern shmem_startup_hook_type shmem_startup_hook;
extern int NLocBuffer;
extern bool proc_exit_inprogress;
extern void on_proc_exit(void (*callback)(int code, Datum argument), Datum argument);
extern void proc_exit(int code) __attribute__((noreturn));
extern void RequestAddinShmemSpace(size_t size);
extern void *ShmemInitStruct(const char *name, size_t size, bool *found);
extern void LockRelationOid(Oid relation, LOCKMODE mode);
extern bool CheckRelationOidLockedByMe(Oid relation, LOCKMODE mode, bool or_stronger);
extern void LockSharedObject(Oid catalog, Oid object, uint16_t part, LOCKMODE mode);

/*** access/transam.h, catalog/pg_authid.h, catalog/pg_database.h, catalog/pg_event_trigger.h, utils/fmgroids.h ***/

#define FirstNormalObjectId 16384
#define BOOTSTRAP_SUPERUSERID 10
#define ROLE_PG_SIGNAL_BACKEND 4200
#define ROLE_PG_READ_ALL_DATA 6181
#define ROLE_PG_CREATE_SUBSCRIPTION 6304
#define DatabaseRelationId 1262
#define Anum_pg_database_datdba 3
#define Anum_pg_database_dathasloginevt 8
#define Anum_pg_database_datconnlimit 9
#define EventTriggerRelationId 3466
#define AuthIdRelationId 1260
#define Anum_pg_authid_rolname 2
#define Anum_pg_authid_rolsuper 3
#define Anum_pg_authid_rolcreatedb 6
#define Anum_pg_authid_rolcanlogin 7
#define Anum_pg_authid_rolreplication 8
#define Anum_pg_authid_rolbypassrls 9
#define Anum_pg_authid_rolconnlimit 10
#define Anum_pg_authid_rolpassword 11
#define Anum_pg_authid_rolvaliduntil 12

#define F_NAMEEQ 62
#define F_TEXTEQ 67
#define F_OIDEQ 184
#define F_NAMEEQTEXT 240
#define F_TEXTEQNAME 247
#define F_ARRAY_TO_STRING_ANYARRAY_TEXT 395
#define F_TEXT_NAME 406
#define F_NAME_TEXT 407
#define F_CURRENT_DATABASE 861
#define F_NEXTVAL 1574
#define F_CURRVAL 1575
#define F_SETVAL_REGCLASS_INT8 1576
#define F_SETSEED 1599
#define F_PG_GET_USERBYID 1642
#define F_SETVAL_REGCLASS_INT8_BOOL 1765
#define F_PG_BACKEND_PID 2026
#define F_PG_STAT_GET_ACTIVITY 2022
#define F_PG_STAT_GET_BACKEND_ACTIVITY 1940
#define F_SET_CONFIG 2078
#define F_PG_TERMINATE_BACKEND 2096
#define F_PG_DATABASE_SIZE_NAME 2168
#define F_PG_CANCEL_BACKEND 2171
#define F_HAS_DATABASE_PRIVILEGE_NAME_TEXT_TEXT 2250
#define F_HAS_DATABASE_PRIVILEGE_NAME_OID_TEXT 2251
#define F_HAS_DATABASE_PRIVILEGE_OID_TEXT_TEXT 2252
#define F_HAS_DATABASE_PRIVILEGE_OID_OID_TEXT 2253
#define F_HAS_DATABASE_PRIVILEGE_TEXT_TEXT 2254
#define F_HAS_DATABASE_PRIVILEGE_OID_TEXT 2255
#define F_PG_DATABASE_SIZE_OID 2324
#define F_LASTVAL 2559
#define F_PG_CREATE_PHYSICAL_REPLICATION_SLOT 3779
#define F_PG_DROP_REPLICATION_SLOT 3780
#define F_PG_GET_REPLICATION_SLOTS 3781
#define F_PG_LOGICAL_SLOT_GET_CHANGES 3782
#define F_PG_LOGICAL_SLOT_GET_BINARY_CHANGES 3783
#define F_PG_CREATE_LOGICAL_REPLICATION_SLOT 3786
#define F_PG_REPLICATION_SLOT_ADVANCE 3878
#define F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME_BOOL 4220
#define F_PG_COPY_PHYSICAL_REPLICATION_SLOT_NAME_NAME 4221
#define F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL_NAME 4222
#define F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME_BOOL 4223
#define F_PG_COPY_LOGICAL_REPLICATION_SLOT_NAME_NAME 4224
#define F_PG_GET_PUBLICATION_TABLES 6119
#define F_PG_DATABASE_COLLATION_ACTUAL_VERSION 6249

extern bool TransactionIdPrecedes(TransactionId earlier, TransactionId later);

/*** utils/fmgrtab.h ***/

typedef struct
{
    Oid foid;
    char skipped[12];
    PGFunction func;
} FmgrBuiltin;

extern const FmgrBuiltin fmgr_builtins[];
extern const uint16_t fmgr_builtin_oid_index[];

typedef bool (*needs_fmgr_hook_type)(Oid function);

extern needs_fmgr_hook_type needs_fmgr_hook;

ENUM_TYPE(FmgrHookEventType);
#define FHET_START 0

typedef void (*fmgr_hook_type)(FmgrHookEventType event, FmgrInfo *function, Datum *state);

extern fmgr_hook_type fmgr_hook;

/*** catalog/pg_class.h, catalog/pg_extension.h, catalog/pg_namespace.h, catalog/pg_proc.h, catalog/pg_type.h ***/

#define RelationRelationId 1259
#define RELKIND_RELATION 114          /* 'r' */
#define RELKIND_PARTITIONED_TABLE 112 /* 'p' */
#define RELKIND_TOASTVALUE 116 /* 't' */
#define RELKIND_MATVIEW 109           /* 'm' */
#define RELKIND_COMPOSITE_TYPE 99     /* 'c' */
#define RELPERSISTENCE_PERMANENT 112  /* 'p' */
#define RELPERSISTENCE_TEMP 116       /* 't' */
#define RELPERSISTENCE_UNLOGGED 117   /* 'u' */
#define ExtensionRelationId 3079
#define NamespaceRelationId 2615
#define ProcedureRelationId 1255
#define Anum_pg_proc_proowner 4
#define Anum_pg_proc_proconfig 29
#define TypeRelationId 1247
#define AttributeRelationId 1249
#define BOOLOID 16
#define NAMEOID 19
#define INT8OID 20
#define INT2OID 21
#define INT4OID 23
#define TEXTOID 25
#define VARCHAROID 1043
#define NUMERICOID 1700

/*** catalog/pg_statistic.h, catalog/pg_statistic_ext_data.h, catalog/pg_subscription.h, catalog/pg_user_mapping.h ***/

#define StatisticRelationId 2619
#define StatisticExtDataRelationId 3429
#define SubscriptionRelationId 6100
#define UserMappingRelationId 1418

/*** catalog/pg_largeobject.h, catalog/pg_largeobject_metadata.h ***/

#define LargeObjectRelationId 2613
#define LargeObjectMetadataRelationId 2995

/*** access/genam.h, access/htup_details.h, access/relation.h, access/table.h, catalog/indexing.h, utils/rel.h ***/

typedef struct TupleDescData *TupleDesc;
typedef struct SysScanDescData *SysScanDesc;
typedef struct SnapshotData *Snapshot;
typedef struct ScanKeyData *ScanKey;

#define HEAP_HASEXTERNAL 0x0004

struct HeapTupleHeaderData
{
    char skipped[20];
    uint16_t t_infomask;
    uint8_t t_hoff;
    MORE_FIELDS
};

typedef struct ItemPointerData
{
    uint16_t skipped[3];
} ItemPointerData;

typedef struct HeapTupleData
{
    uint32_t t_len;
    ItemPointerData t_self;
    Oid t_tableOid;
    struct HeapTupleHeaderData *t_data;
} HeapTupleData;

typedef struct RelationData
{
    char skipped[64];
    TupleDesc rd_att;
    Oid rd_id;
    MORE_FIELDS
} RelationData;

typedef struct HeapTupleData *HeapTuple;
typedef struct HeapTupleHeaderData *HeapTupleHeader;

extern Relation relation_open(Oid relation, LOCKMODE mode);
extern void relation_close(Relation relation, LOCKMODE mode);
extern Relation table_open(Oid table, LOCKMODE mode);
extern void table_close(Relation table, LOCKMODE mode);
extern List *RelationGetIndexList(Relation table);
extern SysScanDesc systable_beginscan(Relation catalog, Oid index, bool use_index, Snapshot snapshot, int key_count,
                                      ScanKey keys);
extern HeapTuple systable_getnext(SysScanDesc scan);
extern void systable_endscan(SysScanDesc scan);
extern HeapTuple heap_modify_tuple_by_cols(HeapTuple tuple, TupleDesc descriptor, int count, const int *columns,
                                           const Datum *values, const bool *nulls);
extern void CatalogTupleUpdate(Relation catalog, ItemPointerData *old, HeapTuple tuple);
extern void heap_deform_tuple(HeapTuple tuple, TupleDesc descriptor, Datum *values, bool *nulls);
extern Datum GetAttributeByNum(HeapTupleHeader row, int16_t column, bool *is_null);

/*** executor/tuptable.h, funcapi.h, nodes/execnodes.h, utils/tuplestore.h ***/
typedef struct TupleTableSlot TupleTableSlot;
typedef struct TupleTableSlotOps TupleTableSlotOps;

typedef struct
{
    char skipped[40];
    Tuplestorestate *setResult;
    TupleDesc setDesc;
} ReturnSetInfo;

extern const TupleTableSlotOps TTSOpsMinimalTuple;

extern void InitMaterializedSRF(FunctionCallInfo call, uint32_t flags);
extern TupleTableSlot *MakeSingleTupleTableSlot(TupleDesc descriptor, const TupleTableSlotOps *operations);
extern void ExecDropSingleTupleTableSlot(TupleTableSlot *row);
extern HeapTuple ExecFetchSlotHeapTuple(TupleTableSlot *row, bool materialize, bool *should_free);
extern bool tuplestore_gettupleslot(Tuplestorestate *rows, bool forward, bool copy, TupleTableSlot *row);
extern void tuplestore_puttuple(Tuplestorestate *rows, HeapTuple tuple);
extern int64_t tuplestore_tuple_count(Tuplestorestate *rows);
extern void tuplestore_end(Tuplestorestate *rows);

/*** access/skey.h, access/stratnum.h, catalog/pg_auth_members.h, catalog/pg_db_role_setting.h ***/

#define BTEqualStrategyNumber 3
#define AuthMemRelationId 1261
#define AuthMemRoleMemIndexId 2694
#define Anum_pg_auth_members_roleid 2
#define Anum_pg_auth_members_member 3
#define Anum_pg_auth_members_grantor 4
#define Anum_pg_auth_members_admin_option 5
#define Anum_pg_auth_members_inherit_option 6
#define Anum_pg_auth_members_set_option 7
#define Natts_pg_auth_members 7
#define DbRoleSettingRelationId 2964
#define DbRoleSettingDatidRolidIndexId 2965
#define Anum_pg_db_role_setting_setdatabase 1
#define Anum_pg_db_role_setting_setrole 2
#define Anum_pg_db_role_setting_setconfig 3
#define Natts_pg_db_role_setting 3

typedef struct ScanKeyData
{
    char skipped[64];
    Datum sk_argument;
} ScanKeyData;

extern void ScanKeyInit(ScanKey key, int16_t column, uint16_t strategy, Oid procedure, Datum argument);

/*** catalog/objectaddress.h, catalog/pg_db_role_setting.h, nodes/makefuncs.h, parser/scansup.h, utils/builtins.h ***/

typedef struct ObjectAddress
{
    Oid classId;
    Oid objectId;
    int32_t objectSubId;
} ObjectAddress;

extern ObjectAddress get_object_address(ObjectType type, Node *name, Relation *relation, LOCKMODE mode,
                                        bool missing_ok);
extern Oid get_object_namespace(const ObjectAddress *object);
extern void AlterSetting(Oid database, Oid role, VariableSetStmt *statement);
extern TypeName *makeTypeNameFromNameList(List *names);
extern char *downcase_identifier(const char *identifier, int length, bool warn, bool truncate);
extern bool get_fn_expr_arg_stable(FmgrInfo *function, int argument);
extern text *cstring_to_text(const char *value);
extern char *text_to_cstring(const text *value);
extern const char *quote_identifier(const char *identifier);
extern char *quote_literal_cstr(const char *text);
extern char *quote_qualified_identifier(const char *qualifier, const char *identifier);

/*** commands/seclabel.h ***/

extern char *GetSecurityLabel(const ObjectAddress *object, const char *provider);
extern void SetSecurityLabel(const ObjectAddress *object, const char *provider, const char *label);

/*** catalog/binary_upgrade.h ***/

extern bool binary_upgrade_record_init_privs;

/*** commands/alter.h, commands/comment.h, commands/extension.h, commands/typecmds.h ***/

extern void AlterObjectOwner_internal(Oid catalog, Oid object, Oid owner);
extern void CreateComments(Oid object, Oid catalog, int32_t part, const char *comment);
extern Oid get_extension_oid(const char *name, bool missing_ok);
extern char *get_extension_name(Oid extension);
extern ObjectAddress AlterExtensionNamespace(const char *name, const char *schema, Oid *old_schema);
extern void AlterTypeOwner_oid(Oid type, Oid owner, bool has_dependency);

/*** catalog/pg_foreign_server.h, catalog/pg_publication.h, commands/defrem.h, commands/publicationcmds.h ***/

#define ForeignServerRelationId 1417
#define PublicationRelationId 6104

ENUM_TYPE(PublicationObjSpecType);
#define PUBLICATIONOBJ_TABLE 0
#define PUBLICATIONOBJ_TABLES_IN_SCHEMA 1

ENUM_TYPE(AlterPublicationAction);
#define AP_DropObjects 1

typedef struct
{
    NodeTag type;
    PublicationObjSpecType pubobjtype;
    MORE_FIELDS
} PublicationObjSpec;

typedef struct
{
    NodeTag type;
    char *pubname;
    List *options;
    List *pubobjects;
    bool for_all_tables;
} CreatePublicationStmt;

typedef struct
{
    NodeTag type;
    char *pubname;
    List *options;
    List *pubobjects;
    bool for_all_tables;
    AlterPublicationAction action;
} AlterPublicationStmt;

extern void AlterForeignServerOwner_oid(Oid server, Oid owner);
extern void AlterPublicationOwner_oid(Oid publication, Oid owner);

/*** commands/vacuum.h ***/

extern void ExecVacuum(ParseState *parser, VacuumStmt *statement, bool top_level);

/*** commands/tablecmds.h, commands/trigger.h ***/

#define TRIGGER_DISABLED 68        /* 'D' */
#define TRIGGER_FIRES_ON_ORIGIN 79 /* 'O' */

extern LOCKMODE AlterTableGetLockLevel(List *commands);
extern Oid AlterTableLookupRelation(AlterTableStmt *statement, LOCKMODE mode);
extern void ATExecChangeOwner(Oid relation, Oid owner, bool recursing, LOCKMODE mode);
extern void EnableDisableTrigger(Relation table, const char *name, Oid parent, char fires_when, bool skip_system,
                                 bool recurse, LOCKMODE mode);

/*** catalog/objectaccess.h, catalog/dependency.h, catalog/namespace.h, catalog/partition.h ***/

ENUM_TYPE(ObjectAccessType);
#define OAT_POST_CREATE 0
#define OAT_DROP 1
#define OAT_POST_ALTER 2
#define OAT_FUNCTION_EXECUTE 4
#define OAT_TRUNCATE 5

#define PERFORM_DELETION_INTERNAL 1
#define DEPENDENCY_AUTO 97      /* 'a' */
#define DEPENDENCY_INTERNAL 105 /* 'i' */

typedef struct
{
    int dropflags;
} ObjectAccessDrop;

typedef void (*object_access_hook_type)(ObjectAccessType access, Oid catalog, Oid object, int part, void *argument);

extern object_access_hook_type object_access_hook;
extern Oid getExtensionOfObject(Oid catalog, Oid object);
extern void changeDependencyOnOwner(Oid catalog, Oid object, Oid owner);
extern void GetTempNamespaceState(Oid *schema, Oid *toast_schema);
extern Oid RangeVarGetCreationNamespace(const RangeVar *relation);
extern bool isAnyTempNamespace(Oid schema);
extern Oid LookupCreationNamespace(const char *name);
extern Oid get_namespace_oid(const char *name, bool missing_ok);
extern bool sequenceIsOwned(Oid sequence, char dependency, Oid *table, int32_t *column);
extern List *get_partition_ancestors(Oid partition);

#define RVR_MISSING_OK 1

typedef void (*RangeVarGetRelidCallback)(const RangeVar *relation, Oid found, Oid found_before, void *argument);

extern Oid RangeVarGetRelidExtended(const RangeVar *relation, LOCKMODE mode, uint32_t flags,
                                    RangeVarGetRelidCallback callback, void *argument);

/*** utils/syscache.h, utils/lsyscache.h, utils/inval.h, utils/acl.h, utils/pg_locale.h ***/

ENUM_TYPE(AclResult);
#define ACLCHECK_OK 0
#define ACLCHECK_NOT_OWNER 2

typedef void (*SyscacheCallbackFunction)(Datum argument, int cache, uint32_t hash);

extern bool database_ctype_is_c;
extern HeapTuple SearchSysCache1(int cache, Datum key);
extern Datum SysCacheGetAttr(int cache, HeapTuple tuple, int16_t attribute, bool *is_null);
extern Datum SysCacheGetAttrNotNull(int cache, HeapTuple tuple, int16_t attribute);
extern void ReleaseSysCache(HeapTuple tuple);
extern void InvalidateSystemCaches(void);
extern void AcceptInvalidationMessages(void);
extern void CacheRegisterSyscacheCallback(int cache, SyscacheCallbackFunction callback, Datum argument);
extern Oid get_publication_oid(const char *name, bool missing_ok);
extern char *get_func_name(Oid function);
extern Oid get_rel_relam(Oid relation);
extern char get_rel_relkind(Oid relation);
extern char get_rel_persistence(Oid relation);
extern char *get_rel_name(Oid relation);
extern char *get_namespace_name(Oid schema);
extern char *get_attname(Oid relation, int16_t column, bool missing_ok);
extern int16_t get_attnum(Oid relation, const char *name);
extern void get_atttypetypmodcoll(Oid relation, int16_t column, Oid *type, int32_t *modifier, Oid *collation);
extern Oid get_rolespec_oid(const RoleSpec *role, bool missing_ok);
extern char *get_rolespec_name(const RoleSpec *role);
extern bool has_privs_of_role(Oid member, Oid role);
extern Oid get_role_oid(const char *name, bool missing_ok);
extern bool member_can_set_role(Oid member, Oid role);
extern void check_can_set_role(Oid member, Oid role);
extern bool is_admin_of_role(Oid member, Oid role);
extern Oid select_best_admin(Oid member, Oid role);
extern bool has_createrole_privilege(Oid role);
extern bool object_ownercheck(Oid catalog, Oid object, Oid role);
extern AclResult object_aclcheck(Oid catalog, Oid object, Oid role, AclMode mode);
extern AclResult pg_parameter_aclcheck(const char *name, Oid role, AclMode mode);
extern void aclcheck_error(AclResult result, ObjectType type, const char *name);
extern char *pg_perm_setlocale(int category, const char *locale);

/*** commands/dbcommands.h, commands/event_trigger.h, commands/sequence.h, executor/spi.h ***/

extern bool event_triggers;
extern Oid get_database_oid(const char *name, bool missing_ok);
extern char *get_database_name(Oid database);
extern bool have_createdb_privilege(void);
extern Oid get_event_trigger_oid(const char *name, bool missing_ok);
extern void ResetSequenceCaches(void);
extern int SPI_connect(void);
extern int SPI_execute(const char *command, bool read_only, long limit);
extern int SPI_finish(void);

/*** catalog/pg_database.h, utils/evtcache.h ***/

typedef struct FormData_pg_database
{
    Oid oid;
    char skipped[76];
    int32_t datconnlimit;
    MORE_FIELDS
} FormData_pg_database;

ENUM_TYPE(EventTriggerEvent);
#define EVT_Login 4

extern List *EventCacheLookup(EventTriggerEvent event);

/*** commands/async.h, storage/lock.h ***/

#define LOCKTAG_OBJECT 8
#define DEFAULT_LOCKMETHOD 1

typedef struct LOCKTAG
{
    uint32_t locktag_field1;
    uint32_t locktag_field2;
    uint32_t locktag_field3;
    uint16_t locktag_field4;
    uint8_t locktag_type;
    uint8_t locktag_lockmethodid;
} LOCKTAG;

extern volatile int notifyInterruptPending;
extern bool LockHeldByMe(const LOCKTAG *tag, LOCKMODE mode, bool or_stronger);

/*** pgstat.h, utils/backend_status.h, utils/pgstat_internal.h ***/

typedef struct
{
    int64_t xact_commit;
    int64_t xact_rollback;
    MORE_FIELDS
} PgStat_StatDBEntry;

typedef struct
{
    Oid id;
    MORE_FIELDS
} PgStat_TableStatus;

typedef struct PgStat_TableXactStatus
{
    int64_t tuples_inserted;
    int64_t tuples_updated;
    int64_t tuples_deleted;
    char skipped[48];
    PgStat_TableStatus *parent;
    struct PgStat_TableXactStatus *next;
} PgStat_TableXactStatus;

typedef struct
{
    char skipped[40];
    PgStat_TableXactStatus *first;
} PgStat_SubXactStatus;

typedef struct
{
    struct
    {
        char skipped[248];
        char *st_activity_raw;
    } backendStatus;
    MORE_FIELDS
} LocalPgBackendStatus;

extern int pgstat_fetch_stat_numbackends(void);
extern LocalPgBackendStatus *pgstat_get_local_beentry_by_index(int index);

ENUM_TYPE(BackendState);

extern void pgstat_report_activity(BackendState state, const char *text);
extern PgStat_StatDBEntry *pgstat_prep_database_pending(Oid database);
extern PgStat_SubXactStatus *pgstat_get_xact_stack_level(int level);

/*** catalog/pg_class.h, commands/sequence.h, utils/fmgrprotos.h ***/

#define RELKIND_SEQUENCE 83 /* 'S' */

extern int64_t nextval_internal(Oid sequence, bool check_permissions);
extern Datum lastval(FunctionCallInfo call);
extern Datum pg_sequence_last_value(FunctionCallInfo call);
extern Datum pg_trigger_depth(FunctionCallInfo call);

/*
 * PostgreSQL defines the last three structures in its .c files, so no header can confirm them. The check knows them by
 * name and leaves them out. Only spg99_session.c, spg99_tables.h and changes.c use them.
 */

/* dynahash.c. The library verifies the size, hcxt and tabname whenever it finds a table. */
struct HTAB
{
    char skipped_1[48];
    MemoryContext hcxt;
    char *tabname;
    char skipped_2[32];
};

/* guc.c: an entry of the hash table of all parameters. */
typedef struct
{
    const char *gucname;
    struct config_generic *gucvar;
} GUCHashEntry;

/* sequence.c: what a session has taken from one sequence. */
typedef struct
{
    Oid relid;
    Oid filenumber;
    LocalTransactionId lxid; /* the transaction that used it last */
    bool last_valid;
    int64_t last;
    int64_t cached;
    int64_t increment;
} SeqTableData;

/* Adapters: the header of each version defines these. The check does not read beyond this line. */

/* Removes a worker from those that the postmaster will start, and copies it. Returns false if none has the function. */
static inline bool take_registered_worker(const char *function, BackgroundWorker *worker);

/* Returns the function of the worker that was registered last, or NULL if there is none. */
static inline const char *last_registered_worker(void);

/* Returns the parse tree of the replication command that this WAL sender is about to run. */
static inline const Node *current_replication_command(void);

/* Returns the expression of GROUP BY for which a column of this entry stands, or NULL for another kind of entry. */
static inline const Node *grouped_expression(const RangeTblEntry *entry, int column);

/* Returns the length of a whole list of constants that pg_stat_statements shows as one, or 0 for a single constant. */
static inline int squashed_length(const LocationLen *constant);

/* Makes a slot keep the WAL from this position on, and no older WAL. The caller holds the slot's mutex. */
static inline void set_restart_position(ReplicationSlot *slot, XLogRecPtr position);

/* The next three functions are called inside pread. They also work in programs that lack PostgreSQL's symbols. */

/* Returns how much of InterruptHoldoffCount PostgreSQL has added just for this read. */
static inline uint32_t holdoffs_of_read(uint32_t wait_event);

/* Whether PostgreSQL has begun a critical section just for this read, which repeat_read can leave without an error. */
static inline bool can_repeat_read(void);

/* Makes PostgreSQL check for interrupts and then repeat such a read. The caller must return 0 from pread. */
static inline void repeat_read(void);

/*
 * It also defines these macros:
 *
 *    ADD_VERSION_OPTION       what makes "spg99 postgres add" install this version
 *    MAGIC_BLOCK              the value of Pg_magic_struct
 *    EXECUTOR_RUN_PARAMETERS  the parameters of ExecutorRun_hook
 *    EXECUTOR_RUN_ARGUMENTS   their names, for passing them on
 *    SLOT_COLUMNS             the number of columns of pg_get_replication_slots(), which no header has
 *    SLOT_INACTIVE_SINCE      the position of inactive_since among them
 *    SETS_PARTITIONED_LOGGED  whether ALTER TABLE accepts SET LOGGED and SET UNLOGGED for a partitioned table
 */
#include SPG99_VERSION_HEADER

#endif
