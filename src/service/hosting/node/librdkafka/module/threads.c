/** Cooperative threads. Only `host_wait` switches to another thread, so a lock needs no atomic operation. */
#include <string.h>

/** Suspends this thread until `host_wake(address)`, or for `us` unless that is negative. Returns 1 if it was woken. */
IMPORT(wait) int host_wait(void *address, double us);
IMPORT(wake) void host_wake(void *address, int wakes_all);
IMPORT(spawn) void host_spawn(thrd_t);
IMPORT(current) thrd_t host_current(void);

#define FOREVER (-1)
/** A thread of librdkafka that takes this many locks without a wait is spinning until its clock moves. */
#define SPINNING_LOCKS 20000
#define SPIN_US 1000

struct thread { thrd_start_t start; void *argument; int result, is_done; };

extern __thread int rd_kafka_yield_thread, rd_kafka_last_error_code;
extern __thread char rd_kafka_thread_name[64];
/** These describe the running thread. */
static int is_of_library, locks_held, locks_taken;

static void reset_thread_locals(void) {
  rd_kafka_yield_thread = is_of_library = locks_held = locks_taken = 0;
  strcpy(rd_kafka_thread_name, "app");
}

/** The compiler makes thread-local variables global. Those that must outlive a wait are kept on the waiter's stack. */
int trial_wait(void *address, double us) {
  int error = errno, yields = rd_kafka_yield_thread, last_error = rd_kafka_last_error_code;
  int was_of_library = is_of_library, held = locks_held;
  char name[sizeof rd_kafka_thread_name];
  memcpy(name, rd_kafka_thread_name, sizeof name);
  reset_thread_locals();
  int is_woken = host_wait(address, us);
  memcpy(rd_kafka_thread_name, name, sizeof name);
  errno = error;
  rd_kafka_yield_thread = yields;
  rd_kafka_last_error_code = last_error;
  is_of_library = was_of_library;
  locks_held = held;
  return is_woken;
}

static void wait_among(int *waiters, void *address) {
  ++*waiters;
  trial_wait(address, FOREVER);
  --*waiters;
}

EXPORT(trial_run_thread) void trial_run_thread(thrd_t self) {
  is_of_library = 1;
  self->result = self->start(self->argument);
  self->is_done = 1;
  reset_thread_locals();
  host_wake(self, 1);
}

int thrd_create(thrd_t *created, thrd_start_t start, void *argument) {
  *created = malloc(sizeof **created);
  **created = (struct thread){start, argument};
  host_spawn(*created);
  return thrd_success;
}

/** The C library has this name too, so an import under it would not be used. */
thrd_t thrd_current(void) { return host_current(); }

int thrd_join(thrd_t other, int *result) {
  while (!other->is_done) trial_wait(other, FOREVER);
  if (result) *result = other->result;
  return thrd_success;
}

void call_once(once_flag *flag, void (*code)(void)) {
  if (*flag) return;
  *flag = 1;
  code();
}

int nanosleep(const struct timespec *time, struct timespec *left) {
  trial_wait(NULL, time->tv_sec * 1e6 + time->tv_nsec / 1e3);
  return 0;
}

int mtx_init(mtx_t *lock, int kind) {
  *lock = (mtx_t){0};
  return thrd_success;
}

int mtx_lock(mtx_t *lock) {
  if (is_of_library && ++locks_taken > SPINNING_LOCKS && !locks_held) trial_wait(NULL, SPIN_US);
  thrd_t self = thrd_current();
  while (lock->depth && lock->owner != self) wait_among(&lock->waiters, lock);
  lock->owner = self;
  lock->depth++;
  locks_held++;
  return thrd_success;
}

int mtx_unlock(mtx_t *lock) {
  locks_held--;
  if (!--lock->depth && lock->waiters) host_wake(lock, 1);
  return thrd_success;
}

void mtx_destroy(mtx_t *lock) {}

int cnd_init(cnd_t *condition) {
  condition->waiters = 0;
  return thrd_success;
}

int cnd_signal(cnd_t *condition) {
  if (condition->waiters) host_wake(condition, 0);
  return thrd_success;
}

int cnd_broadcast(cnd_t *condition) {
  if (condition->waiters) host_wake(condition, 1);
  return thrd_success;
}

static int wait_for(cnd_t *condition, mtx_t *lock, double us) {
  mtx_unlock(lock);
  condition->waiters++;
  int is_woken = trial_wait(condition, us);
  condition->waiters--;
  mtx_lock(lock);
  return is_woken ? thrd_success : thrd_timedout;
}

int cnd_wait(cnd_t *condition, mtx_t *lock) { return wait_for(condition, lock, FOREVER); }

int cnd_timedwait(cnd_t *condition, mtx_t *lock, const struct timespec *until) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  double us = (until->tv_sec - now.tv_sec) * 1e6 + (until->tv_nsec - now.tv_nsec) / 1e3;
  return wait_for(condition, lock, us > 0 ? us : 0);
}

void cnd_destroy(cnd_t *condition) {}

int pthread_rwlock_init(trial_rwlock_t *lock, void *options) {
  *lock = (trial_rwlock_t){0};
  return 0;
}

/** As in glibc, a reader does not wait for a writer that is itself waiting. */
int pthread_rwlock_rdlock(trial_rwlock_t *lock) {
  while (lock->has_writer) wait_among(&lock->waiters, lock);
  lock->readers++;
  locks_held++;
  return 0;
}

int pthread_rwlock_wrlock(trial_rwlock_t *lock) {
  while (lock->has_writer || lock->readers) wait_among(&lock->waiters, lock);
  lock->has_writer = 1;
  locks_held++;
  return 0;
}

int pthread_rwlock_unlock(trial_rwlock_t *lock) {
  if (lock->has_writer) lock->has_writer = 0;
  else lock->readers--;
  locks_held--;
  if (!lock->readers && lock->waiters) host_wake(lock, 1);
  return 0;
}

int pthread_rwlock_destroy(trial_rwlock_t *lock) { return 0; }
