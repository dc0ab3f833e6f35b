/**
 * Declares what librdkafka needs and WASI's C library lacks: threads, sockets, and a little of zlib and OpenSSL. The
 * compiler includes this file before every source, and gets empty files in place of the system's headers.
 */
#pragma once
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/** Marks a function that TypeScript implements. */
#define IMPORT(name) __attribute__((import_module("host"), import_name(#name)))
#define EXPORT(name) __attribute__((export_name(#name)))

/* The threads of C11, and the read-write locks of POSIX. */

typedef struct thread *thrd_t;
typedef int (*thrd_start_t)(void *);
typedef struct { thrd_t owner; int depth, waiters; } mtx_t;
typedef struct { int waiters; } cnd_t;
typedef struct { int readers, has_writer, waiters; } trial_rwlock_t;
typedef int once_flag;
enum { thrd_success, thrd_busy, thrd_error, thrd_nomem, thrd_timedout };
enum { mtx_plain, mtx_recursive, mtx_timed };
#define ONCE_FLAG_INIT 0
#define pthread_rwlock_t trial_rwlock_t
#define pthread_self thrd_current
#define thrd_equal(a, b) ((a) == (b))
#define thrd_detach(thread) thrd_success
#define nanosleep trial_nanosleep

thrd_t thrd_current(void);
int thrd_create(thrd_t *, thrd_start_t, void *);
int thrd_join(thrd_t, int *);
void call_once(once_flag *, void (*)(void));
int nanosleep(const struct timespec *, struct timespec *);
int mtx_init(mtx_t *, int);
int mtx_lock(mtx_t *);
int mtx_unlock(mtx_t *);
void mtx_destroy(mtx_t *);
int cnd_init(cnd_t *);
int cnd_signal(cnd_t *);
int cnd_broadcast(cnd_t *);
int cnd_wait(cnd_t *, mtx_t *);
int cnd_timedwait(cnd_t *, mtx_t *, const struct timespec *);
void cnd_destroy(cnd_t *);
int pthread_rwlock_init(trial_rwlock_t *, void *);
int pthread_rwlock_rdlock(trial_rwlock_t *);
int pthread_rwlock_wrlock(trial_rwlock_t *);
int pthread_rwlock_unlock(trial_rwlock_t *);
int pthread_rwlock_destroy(trial_rwlock_t *);

/* Signals never reach these threads. */

struct sigaction { void (*sa_handler)(int); };
#define pthread_sigmask(how, set, old) ((void)0)
#define pthread_kill(thread, signal) ((void)0)
#define sigemptyset(set) ((void)0)
#define sigfillset(set) ((void)0)
#define sigdelset(set, signal) ((void)0)
#define sigaddset(set, signal) ((void)0)
#define sigaction(signal, action, old) ((void)0)

/* Sockets, which never block. An IPv4 address is the number that sockets.ts has given to a host name. */

typedef unsigned socklen_t;
typedef uint16_t sa_family_t;
struct in_addr { uint32_t s_addr; };
struct in6_addr { uint8_t s6_addr[16]; };
struct sockaddr { sa_family_t sa_family; char sa_data[14]; };
struct sockaddr_in { sa_family_t sin_family; uint16_t sin_port; struct in_addr sin_addr; char sin_zero[8]; };
struct sockaddr_in6 { sa_family_t sin6_family; uint16_t sin6_port; struct in6_addr sin6_addr; };
struct msghdr { void *msg_name; socklen_t msg_namelen; struct iovec *msg_iov; size_t msg_iovlen; };
struct addrinfo {
  int ai_flags, ai_family, ai_socktype, ai_protocol;
  socklen_t ai_addrlen;
  struct sockaddr *ai_addr;
  struct addrinfo *ai_next;
};
enum { AF_UNSPEC, AF_INET, AF_INET6 };
enum { SOCK_STREAM = 1, IPPROTO_TCP = 6, SHUT_RDWR = 2 };
enum { SOL_SOCKET = 1, SO_ERROR, SO_SNDBUF, SO_RCVBUF, SO_REUSEADDR };
enum { AI_ADDRCONFIG = 1, NI_NUMERICHOST = 1, NI_NUMERICSERV = 2, EAI_SYSTEM = -11, EAI_AGAIN = -3 };
enum { NI_MAXHOST = 256, NI_MAXSERV = 32, INET6_ADDRSTRLEN = 46 };
#define MSG_DONTWAIT 0
#define htons __builtin_bswap16
#define ntohs __builtin_bswap16
#define htonl __builtin_bswap32
#define ntohl __builtin_bswap32
#define gai_strerror(code) "Name or service not known"
#define mkstemp(name) (-1)
#define setsockopt(...) 0
#define fcntl(...) 0
#define shutdown(fd, how) 0
/* WASI's C library has functions with these names for files. */
#define socket trial_socket
#define connect trial_connect
#define close trial_close
#define read trial_read
#define write trial_write
#define send trial_send
#define recv trial_recv
#define poll trial_poll

int socket(int, int, int);
int pipe(int[2]);
int connect(int, const struct sockaddr *, socklen_t);
int close(int);
int poll(struct pollfd *, nfds_t, int);
int getsockopt(int, int, int, void *, socklen_t *);
ssize_t read(int, void *, size_t);
ssize_t write(int, const void *, size_t);
ssize_t recv(int, void *, size_t, int);
ssize_t send(int, const void *, size_t, int);
ssize_t recvmsg(int, struct msghdr *, int);
ssize_t sendmsg(int, const struct msghdr *, int);
int getaddrinfo(const char *, const char *, const struct addrinfo *, struct addrinfo **);
int getnameinfo(const struct sockaddr *, socklen_t, char *, socklen_t, char *, socklen_t, int);
void freeaddrinfo(struct addrinfo *);

/* What librdkafka uses of zlib and OpenSSL. See codecs.c. */

typedef unsigned uInt;
typedef unsigned long uLong;
typedef struct {
  void *next_in, *next_out;
  uInt avail_in, avail_out;
  uLong total_out;
  char *msg, *input;
  size_t input_size;
} z_stream;
enum { Z_OK, Z_STREAM_END, Z_BUF_ERROR, Z_NO_FLUSH, Z_FINISH, Z_DEFLATED, Z_DEFAULT_STRATEGY };
#define Z_DEFAULT_COMPRESSION (-1)
#define deflateInit2(...) Z_OK
#define deflateBound(stream, size) ((size) + (size) / 8 + 128)
#define crc32(crc, bytes, size) trial_crc32(crc, bytes, size)

int deflate(z_stream *, int);
int deflateEnd(z_stream *);
uint32_t trial_crc32(uint32_t, const unsigned char *, size_t);
IMPORT(base64) int EVP_EncodeBlock(unsigned char *to, const unsigned char *from, int size);
