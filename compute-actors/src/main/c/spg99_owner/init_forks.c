/*
 * At the end of recovery, PostgreSQL resets each unlogged relation to the file of its init fork. In two cases a server
 * that was built from the WAL lacks a page of that file, and the relation is unusable. This file closes both gaps.
 */
#include "owner.h"

static void (*next_redo)(XLogReaderState *record);

/* Before 17.11, the replay of a sequence's init fork changes only a shared buffer. Indexes write their pages at once. */
static void
redo_sequence(XLogReaderState *record)
{
    RelFileLocator file;
    ForkNumber fork;
    BlockNumber block;
    Buffer buffer;

    next_redo(record);
    XLogRecGetBlockTag(record, 0, &file, &fork, &block);
    if (fork != INIT_FORKNUM)
        return;
    buffer = ReadBufferWithoutRelcache(file, fork, block, RBM_NORMAL, NULL, true);
    LockBuffer(buffer, BUFFER_LOCK_SHARE);
    FlushOneBuffer(buffer);
    UnlockReleaseBuffer(buffer);
}

void
watch_sequence_redo(void)
{
    next_redo = RmgrTable[RM_SEQ_ID].rm_redo;
    RmgrTable[RM_SEQ_ID].rm_redo = redo_sequence;
}

static void
log_page_if_missed(RelFileLocator file, BlockNumber block)
{
    Buffer buffer = ReadBufferWithoutRelcache(file, INIT_FORKNUM, block, RBM_NORMAL, NULL, true);

    LockBuffer(buffer, BUFFER_LOCK_EXCLUSIVE);
    if (BufferGetLSNAtomic(buffer) == 0)
    {
        CritSectionCount++;
        MarkBufferDirty(buffer);
        log_newpage_buffer(buffer, false);
        CritSectionCount--;
    }
    UnlockReleaseBuffer(buffer);
}

/*
 * The extension bloom writes no WAL for its init fork. This misses an index that is built CONCURRENTLY, because its
 * file comes from an earlier transaction than its pages.
 */
void
log_new_init_forks(void)
{
    RelFileLocator *files;
    /* A rollback would delete exactly the files that this transaction has created. */
    int count = smgrGetPendingDeletes(false, &files);

    for (int i = 0; i < count; i++)
    {
        SMgrRelation storage = smgropen(files[i], INVALID_PROC_NUMBER);
        BlockNumber blocks = smgrexists(storage, INIT_FORKNUM) ? smgrnblocks(storage, INIT_FORKNUM) : 0;

        for (BlockNumber block = 0; block < blocks; block++)
            log_page_if_missed(files[i], block);
    }
    if (count > 0)
        pfree(files);
}
