/**
 * Makes the calls of librdkafka that JavaScript cannot make: those with function pointers or variable arguments. Each
 * callback gets the number of its client as the opaque pointer.
 */
#include <stddef.h>
#include "rdkafka.h"

IMPORT(rebalanced) void on_rebalance(rd_kafka_t *, rd_kafka_resp_err_t, rd_kafka_topic_partition_list_t *, void *);
IMPORT(committed) void on_commit(rd_kafka_t *, rd_kafka_resp_err_t, rd_kafka_topic_partition_list_t *, void *);
IMPORT(delivered) void on_delivery(rd_kafka_t *, const rd_kafka_message_t *, void *);
IMPORT(failed) void on_error(void *, int);
IMPORT(logged) void on_log(void *, int, const char *, const char *);
IMPORT(measured) int on_stats(rd_kafka_t *, char *, size_t, void *);
IMPORT(throttled) void on_throttle(rd_kafka_t *, const char *, int32_t, int, void *);
IMPORT(needsToken) void on_token_refresh(rd_kafka_t *, const char *, void *);
IMPORT(filled) void on_queue_filled(rd_kafka_t *, void *);

/* TypeScript reads these structures by their offsets. */
_Static_assert(offsetof(rd_kafka_message_t, offset) == 32 && offsetof(rd_kafka_message_t, _private) == 40, "message");
_Static_assert(sizeof(rd_kafka_topic_partition_t) == 40 && offsetof(rd_kafka_topic_partition_t, err) == 28, "partition");
_Static_assert(sizeof(rd_kafka_metadata_broker_t) == 12 && sizeof(rd_kafka_metadata_topic_t) == 16 &&
               sizeof(rd_kafka_metadata_partition_t) == 28, "metadata");

static void log_line(const rd_kafka_t *client, int level, const char *facility, const char *text) {
  on_log(client ? rd_kafka_opaque(client) : NULL, level, facility, text);
}

/** librdkafka's C++ API, on which the add-ons build, reports the error behind a fatal one. */
static void report_error(rd_kafka_t *client, int code, const char *reason, void *id) {
  on_error(id, code == RD_KAFKA_RESP_ERR__FATAL ? rd_kafka_fatal_error(client, NULL, 0) : code);
}

EXPORT(trial_set_callbacks)
void trial_set_callbacks(rd_kafka_conf_t *conf, void *id, int deliveries, int rebalances, int commits, int tokens) {
  rd_kafka_conf_set_opaque(conf, id);
  rd_kafka_conf_set_log_cb(conf, log_line);
  rd_kafka_conf_set_error_cb(conf, report_error);
  rd_kafka_conf_set_stats_cb(conf, on_stats);
  rd_kafka_conf_set_throttle_cb(conf, on_throttle);
  if (deliveries) rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
  if (rebalances) rd_kafka_conf_set_rebalance_cb(conf, on_rebalance);
  if (commits) rd_kafka_conf_set_offset_commit_cb(conf, on_commit);
  if (tokens) rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, on_token_refresh);
}

EXPORT(trial_watch_queue) void trial_watch_queue(rd_kafka_t *client, void *id) {
  rd_kafka_queue_t *queue = rd_kafka_queue_get_consumer(client);
  rd_kafka_queue_cb_event_enable(queue, on_queue_filled, id);
  rd_kafka_queue_destroy(queue);
}

EXPORT(trial_produce)
int trial_produce(rd_kafka_t *client, const char *topic, int partition, void *value, size_t value_size, void *key,
                  size_t key_size, double timestamp, rd_kafka_headers_t *headers, void *opaque) {
  return rd_kafka_producev(client, RD_KAFKA_V_TOPIC(topic), RD_KAFKA_V_PARTITION(partition),
                           RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_VALUE(value, value_size),
                           RD_KAFKA_V_KEY(key, key_size), RD_KAFKA_V_TIMESTAMP((int64_t)timestamp),
                           RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_OPAQUE(opaque), RD_KAFKA_V_END);
}
