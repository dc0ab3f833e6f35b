/**
 * Reports that librdkafka will send records again, which its API does not show. On the wire, a retry looks like a second
 * call of the program. The linker leads the calls of the function here.
 */
#include "rdkafka_int.h"
#include "rdkafka_partition.h"

IMPORT(retries) void on_retry(void);

/* If a release changes the parameters, this file no longer compiles. */
__typeof__(rd_kafka_toppar_retry_msgq) __real_rd_kafka_toppar_retry_msgq, __wrap_rd_kafka_toppar_retry_msgq;

int __wrap_rd_kafka_toppar_retry_msgq(rd_kafka_toppar_t *partition, rd_kafka_msgq_t *records, int counts_retry,
                                      rd_kafka_msg_status_t status) {
  int retries = __real_rd_kafka_toppar_retry_msgq(partition, records, counts_retry, status);
  if (retries) on_retry();
  return retries;
}
