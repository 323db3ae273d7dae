/*
 * Runs a program under Landlock, so that it and all its children can open only the given paths. It needs no privilege.
 *
 *    spg99_confine [--server PARENT USER DIRECTORY] [--unconfined] RULE... -- PROGRAM ARGUMENT...
 *    spg99_confine --probe DIRECTORY    prints the kernel's Landlock ABI, or 0 if Landlock does not work there
 *
 *    --server      first begins a session, becomes USER (UID:GID, or - for no change), enters DIRECTORY, and asks for
 *                  SIGQUIT at the end of its parent, which has the process ID PARENT
 *    --unconfined  applies no Landlock, and takes no rule for a path
 *    r:PATH        read and execute
 *    w:PATH        read, write, and connect to Unix sockets; symbolic links, pipes and devices cannot be created
 *    s:PATH        connect to Unix sockets
 *    e:NAME=VALUE  a variable for PROGRAM. LD_PRELOAD must come this way, or it would apply to this program.
 *
 * A rule for a directory covers everything below it, and follows the directory when it is renamed. A path that cannot
 * be opened gets no rule. The constants are those of linux/landlock.h, which older systems lack.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "spg99_program.h"

/* The system calls have these numbers on all architectures. */
#define CREATE_RULESET 444
#define ADD_RULE 445
#define RESTRICT_SELF 446
#define ASK_FOR_VERSION 1
#define RULE_PATH_BENEATH 1

#define EXECUTE (1 << 0)
#define WRITE_FILE (1 << 1)
#define READ_FILE (1 << 2)
#define READ_DIR (1 << 3)
#define REMOVE_DIR (1 << 4)
#define REMOVE_FILE (1 << 5)
#define MAKE_DIR (1 << 7)
#define MAKE_REG (1 << 8)
#define MAKE_SOCK (1 << 9)
#define RIGHTS_OF_ABI_1 ((1 << 13) - 1)
#define REFER (1 << 13)        /* ABI 2 */
#define TRUNCATE (1 << 14)     /* ABI 3 */
#define RESOLVE_UNIX (1 << 16) /* ABI 9 */

#define SCOPE_ABSTRACT_SOCKETS (1 << 0) /* ABI 6 */
#define SCOPE_SIGNALS (1 << 1)          /* ABI 6 */

#define READING (EXECUTE | READ_FILE | READ_DIR)
#define WRITING \
    (READ_FILE | READ_DIR | WRITE_FILE | TRUNCATE | REMOVE_DIR | REMOVE_FILE | MAKE_DIR | MAKE_REG | MAKE_SOCK | \
     REFER | RESOLVE_UNIX)
#define RIGHTS_OF_A_FILE (EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE | RESOLVE_UNIX)

static long abi;
static uint64_t handled; /* the rights that this kernel can refuse */
static int ruleset = -1;

static bool
create_ruleset(void)
{
    struct
    {
        uint64_t files;
        uint64_t network;
        uint64_t scopes;
    } refused = {0};

    abi = syscall(CREATE_RULESET, NULL, 0L, (long) ASK_FOR_VERSION);
    if (abi < 1)
        return false;
    handled = RIGHTS_OF_ABI_1 | (abi >= 2 ? REFER : 0) | (abi >= 3 ? TRUNCATE : 0) | (abi >= 9 ? RESOLVE_UNIX : 0);
    refused.files = handled;
    refused.scopes = abi >= 6 ? SCOPE_ABSTRACT_SOCKETS | SCOPE_SIGNALS : 0;
    ruleset = (int) syscall(CREATE_RULESET, &refused, sizeof(refused), 0L);
    return ruleset >= 0;
}

static bool
allow(const char *path, uint64_t rights)
{
    struct __attribute__((packed))
    {
        uint64_t rights;
        int32_t file;
    } rule = {rights & handled, open(path, O_PATH | O_DIRECTORY)};
    bool added;

    if (rule.file < 0)
    {
        rule.file = open(path, O_PATH);
        rule.rights &= RIGHTS_OF_A_FILE;
    }
    if (rule.file < 0)
        return true;
    added = rule.rights == 0 || syscall(ADD_RULE, (long) ruleset, (long) RULE_PATH_BENEATH, &rule, 0L) == 0;
    close(rule.file);
    return added;
}

static bool
apply(char *rule)
{
    if (strncmp(rule, "e:", 2) == 0)
        return putenv(rule + 2) == 0;
    if (ruleset < 0)
        errx(2, "--unconfined takes no rule for a path: %s", rule);
    if (strncmp(rule, "r:", 2) == 0)
        return allow(rule + 2, READING);
    if (strncmp(rule, "w:", 2) == 0)
        return allow(rule + 2, WRITING);
    if (strncmp(rule, "s:", 2) == 0)
        return allow(rule + 2, RESOLVE_UNIX);
    errx(2, "this is not a rule: %s", rule);
}

static bool
restrict_self(void)
{
    return prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 && syscall(RESTRICT_SELF, (long) ruleset, 0L) == 0;
}

/* Some file systems, such as the shared folders of virtual machines, refuse even what a rule allows. */
static int
probe(const char *directory)
{
    bool works = create_ruleset() && allow(directory, READING) && restrict_self() && open(directory, O_RDONLY) >= 0;

    printf("%ld\n", works ? abi : 0);
    return 0;
}

static void
become_user(const char *user)
{
    char *end;
    uid_t uid = (uid_t) strtoul(user, &end, 10);
    gid_t gid = 0;

    if (*end == ':')
        gid = (gid_t) strtoul(end + 1, &end, 10);
    if (uid == 0 || strchr(user, ':') == NULL || *end != '\0')
        errx(2, "this is not the UID:GID of an ordinary user: %s", user);
    if (setgroups(0, NULL) != 0 || setresgid(gid, gid, gid) != 0 || setresuid(uid, uid, uid) != 0)
        err(1, "cannot become the user %s", user);
}

static void
become_server(const char *parent, const char *user, const char *directory)
{
    if (setsid() < 0)
        err(1, "cannot begin a session");
    if (strcmp(user, "-") != 0)
        become_user(user);
    /* A change of the user clears this request, so it must come later. */
    if (prctl(PR_SET_PDEATHSIG, (long) SIGQUIT, 0L, 0L, 0L) != 0)
        err(1, "cannot ask for a signal at the end of the parent");
    /* A parent that has ended before the request causes no signal. */
    if (getppid() != strtol(parent, NULL, 10))
        errx(1, "the parent process %s has ended", parent);
    if (chdir(directory) != 0)
        err(1, "cannot enter %s", directory);
}

int
main(int count, char **words)
{
    int next = 1;
    bool confined = true;

    if (count == 3 && strcmp(words[1], "--probe") == 0)
        return probe(words[2]);
    if (count > 4 && strcmp(words[1], "--server") == 0)
    {
        become_server(words[2], words[3], words[4]);
        next = 5;
    }
    if (next < count && strcmp(words[next], "--unconfined") == 0)
    {
        confined = false;
        next++;
    }
    if (confined && !create_ruleset())
        err(1, "Landlock is not available");
    for (; next < count && strcmp(words[next], "--") != 0; next++)
    {
        if (!apply(words[next]))
            err(1, "cannot apply the rule %s", words[next]);
    }
    if (next + 1 >= count)
        errx(2, "usage: spg99_confine [OPTION...] RULE... -- PROGRAM ARGUMENT...");
    if (confined && !restrict_self())
        err(1, "cannot apply Landlock");
    execv(words[next + 1], words + next + 1);
    err(1, "cannot run %s", words[next + 1]);
}
