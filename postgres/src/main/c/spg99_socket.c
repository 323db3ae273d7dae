/*
 * Asks each client of a Unix socket for the secret of that socket. All servers of a machine have one system user, so
 * peer authentication cannot tell the platform from another database's server. See SocketSecret.java.
 *
 * Loaded by shared_preload_libraries into stock PostgreSQL. The question is the protocol's request for a password,
 * and comes after the method of pg_hba.conf has succeeded. The secret is not a parameter, because owners can read those.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "spg99_postgres.h"

PG_MODULE_MAGIC;

#define SECRET_FILE "socket.secret"
#define SECRET_BYTES 32

static ClientAuthentication_hook_type next_authentication;

static bool
read_secret(const struct sockaddr_un *own, char *secret)
{
    char path[sizeof(own->sun_path) + sizeof(SECRET_FILE)] = "";
    char *slash;
    int file;
    bool complete;

    memcpy(path, own->sun_path, sizeof(own->sun_path));
    slash = strrchr(path, '/');
    strcpy(slash == NULL ? path : slash + 1, SECRET_FILE);
    file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return false;
    complete = read(file, secret, SECRET_BYTES) == SECRET_BYTES;
    close(file);
    return complete;
}

/* Returns false if the answer is not a password of the secret's length. */
static bool
ask_for_password(char *password)
{
    static const char cleartext_request[] = {0, 0, 0, 3};
    static const char expected_head[] = {'p', 0, 0, 0, 4 + SECRET_BYTES + 1};
    char head[sizeof(expected_head)];
    bool received;

    if (PqCommMethods->putmessage('R', cleartext_request, sizeof(cleartext_request)) != 0 || PqCommMethods->flush() != 0)
        return false;
    pq_startmsgread();
    received = pq_getbytes(head, sizeof(head)) == 0 && memcmp(head, expected_head, sizeof(head)) == 0 &&
               pq_getbytes(password, SECRET_BYTES + 1) == 0;
    pq_endmsgread();
    return received;
}

static bool
knows_secret(const struct sockaddr_un *own)
{
    char secret[SECRET_BYTES];
    char password[SECRET_BYTES + 1];
    volatile int difference = 0;

    if (!ask_for_password(password) || !read_secret(own, secret))
        return false;
    /* The time must not show how many bytes were right. */
    for (int i = 0; i < SECRET_BYTES; i++)
        difference |= secret[i] ^ password[i];
    return difference == 0;
}

static bool
may_log_in(Port *port)
{
    struct sockaddr_un own = {0};
    socklen_t size = sizeof(own);

    return getsockname(port->sock, (struct sockaddr *) &own, &size) == 0 &&
           (own.sun_family != AF_UNIX || knows_secret(&own));
}

static void
socket_authentication(Port *port, int status)
{
    if (status == STATUS_OK && !may_log_in(port) && errstart(FATAL, NULL))
    {
        errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION);
        errmsg_internal("a login at this socket needs the socket's secret");
        errhint("Use the host, port, user and password that clients use.");
        errfinish(__FILE__, __LINE__, __func__);
    }
    if (next_authentication)
        next_authentication(port, status);
}

void
_PG_init(void)
{
    next_authentication = ClientAuthentication_hook;
    ClientAuthentication_hook = socket_authentication;
}
