/** The socket calls of POSIX, over sockets.ts. That file returns a negative `errno` for a failure. */

IMPORT(resolve) uint32_t host_resolve(const char *name);
IMPORT(nameOf) void host_name_of(uint32_t address, char *name, size_t size);
IMPORT(open) int host_open(int is_pipe);
IMPORT(connect) void host_connect(int fd, uint32_t address, int port);
IMPORT(close) void host_close(int fd);
IMPORT(send) int host_send(int fd, const struct iovec *, int count);
IMPORT(receive) int host_receive(int fd, const struct iovec *, int count);
IMPORT(error) int host_error(int fd);
/** Fills in `revents`, and returns how many files have any. If one of them changes later, the host wakes `fds`. */
IMPORT(ready) int host_ready(struct pollfd *fds, int count);
int trial_wait(void *address, double us);

#define BUFFER_BYTES (1 << 20)

_Static_assert(POLLIN == 1 && POLLOUT == 2 && POLLERR == 0x1000 && sizeof(struct pollfd) == 8, "see sockets.ts");

static int with_errno(int result) {
  if (result >= 0) return result;
  errno = -result;
  return -1;
}

int socket(int family, int kind, int protocol) { return host_open(0); }

int pipe(int ends[2]) {
  ends[0] = ends[1] = host_open(1);
  return 0;
}

int connect(int fd, const struct sockaddr *address, socklen_t size) {
  const struct sockaddr_in *peer = (const void *)address;
  host_connect(fd, peer->sin_addr.s_addr, ntohs(peer->sin_port));
  return with_errno(-EINPROGRESS);
}

int close(int fd) {
  host_close(fd);
  return 0;
}

int getsockopt(int fd, int level, int name, void *value, socklen_t *size) {
  *(int *)value = name == SO_ERROR ? host_error(fd) : BUFFER_BYTES;
  return 0;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
  return with_errno(host_send(fd, message->msg_iov, message->msg_iovlen));
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags) {
  return with_errno(host_receive(fd, message->msg_iov, message->msg_iovlen));
}

ssize_t write(int fd, const void *bytes, size_t size) {
  return with_errno(host_send(fd, &(struct iovec){(void *)bytes, size}, 1));
}

ssize_t read(int fd, void *bytes, size_t size) { return with_errno(host_receive(fd, &(struct iovec){bytes, size}, 1)); }
ssize_t send(int fd, const void *bytes, size_t size, int flags) { return write(fd, bytes, size); }
ssize_t recv(int fd, void *bytes, size_t size, int flags) { return read(fd, bytes, size); }

int poll(struct pollfd *fds, nfds_t count, int ms) {
  int ready = host_ready(fds, count);
  if (ready) return ready;
  trial_wait(fds, ms * 1e3);
  return host_ready(fds, count);
}

int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints, struct addrinfo **result) {
  struct { struct addrinfo info; struct sockaddr_in address; } *found = malloc(sizeof *found);
  found->address = (struct sockaddr_in){AF_INET, htons(atoi(port)), {host_resolve(name)}};
  found->info = (struct addrinfo){0, AF_INET, SOCK_STREAM, IPPROTO_TCP, sizeof found->address, (void *)&found->address};
  *result = &found->info;
  return 0;
}

void freeaddrinfo(struct addrinfo *info) { free(info); }

int getnameinfo(const struct sockaddr *address, socklen_t size, char *name, socklen_t name_size, char *port,
                socklen_t port_size, int flags) {
  const struct sockaddr_in *peer = (const void *)address;
  host_name_of(peer->sin_addr.s_addr, name, name_size);
  if (port) snprintf(port, port_size, "%u", ntohs(peer->sin_port));
  return 0;
}
