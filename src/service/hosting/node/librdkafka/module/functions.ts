/** Lists the functions of librdkafka that the module exports, without their prefix. The linker drops all others. */

export const PREFIX = 'rd_kafka_'

const words = <const T extends string>(text: T) => text.split(/\s+/) as Words<T>[]

type Words<T extends string, Found = never> = T extends `${infer Word} ${infer Rest}`
  ? Words<Rest, Found | Word>
  : Found | T

/** These return a 64-bit number, which JavaScript gets as a bigint. */
const WIDE = [
  ...words('message_timestamp ListOffsetsResultInfo_timestamp'),
  ...words('Uuid_most_significant_bits Uuid_least_significant_bits'),
]

const OF_CLIENTS = [
  ...words('version_str err2str last_error new name destroy_flags metadata metadata_destroy clusterid'),
  ...words('conf_new conf_dup conf_destroy conf_set conf_get conf_set_default_topic_conf conf_enable_sasl_queue'),
  ...words('topic_conf_new topic_conf_set topic_new topic_name topic_destroy'),
  ...words('error_code error_string error_is_fatal error_is_retriable error_txn_requires_abort error_destroy'),
  ...words('sasl_set_credentials sasl_background_callbacks_enable oauthbearer_set_token oauthbearer_set_token_failure'),
  ...words('queue_new queue_get_main queue_get_background queue_forward queue_poll queue_destroy'),
  ...words('topic_partition_list_new topic_partition_list_add topic_partition_list_destroy'),
  ...words('topic_partition_get_leader_epoch topic_partition_set_leader_epoch'),
  ...words('headers_new headers_destroy header_add header_get_all'),
  ...words('message_headers message_leader_epoch message_destroy'),
  ...words('query_watermark_offsets get_watermark_offsets offsets_for_times poll flush'),
  ...words('init_transactions begin_transaction commit_transaction abort_transaction send_offsets_to_transaction'),
  ...words('consumer_group_metadata consumer_group_metadata_destroy poll_set_consumer consumer_poll consumer_close'),
  ...words('subscribe unsubscribe subscription assign incremental_assign incremental_unassign assignment'),
  ...words('assignment_lost rebalance_protocol commit committed position seek offsets_store'),
  ...words('pause_partitions resume_partitions'),
]

const OF_ADMIN = [
  ...words('event_error event_destroy AdminOptions_new AdminOptions_destroy AdminOptions_set_isolation_level'),
  ...words('AdminOptions_set_request_timeout AdminOptions_set_operation_timeout'),
  ...words('AdminOptions_set_match_consumer_group_states AdminOptions_set_match_consumer_group_types'),
  ...words('AdminOptions_set_include_authorized_operations AdminOptions_set_require_stable_offsets'),
  ...words('topic_result_error topic_result_error_string group_result_name group_result_error group_result_partitions'),
  ...words('Node_id Node_host Node_port Node_rack Uuid_base64str'),
  ...words('CreateTopics CreateTopics_result_topics NewTopic_new NewTopic_set_config NewTopic_destroy'),
  ...words('DeleteTopics DeleteTopics_result_topics DeleteTopic_new DeleteTopic_destroy'),
  ...words('CreatePartitions CreatePartitions_result_topics NewPartitions_new NewPartitions_destroy'),
  ...words('DeleteRecords DeleteRecords_result_offsets DeleteRecords_new DeleteRecords_destroy'),
  ...words('DeleteGroups DeleteGroups_result_groups DeleteGroup_new DeleteGroup_destroy'),
  ...words('ListOffsets ListOffsets_result_infos ListOffsetsResultInfo_topic_partition'),
  ...words('ListConsumerGroupOffsets ListConsumerGroupOffsets_result_groups'),
  ...words('ListConsumerGroupOffsets_new ListConsumerGroupOffsets_destroy'),
  ...words('ListConsumerGroups ListConsumerGroups_result_valid ListConsumerGroups_result_errors'),
  ...words('ConsumerGroupListing_group_id ConsumerGroupListing_is_simple_consumer_group'),
  ...words('ConsumerGroupListing_state ConsumerGroupListing_type'),
  ...words('DescribeConsumerGroups DescribeConsumerGroups_result_groups'),
  ...words('ConsumerGroupDescription_group_id ConsumerGroupDescription_error ConsumerGroupDescription_coordinator'),
  ...words('ConsumerGroupDescription_member ConsumerGroupDescription_member_count'),
  ...words('ConsumerGroupDescription_state ConsumerGroupDescription_type ConsumerGroupDescription_partition_assignor'),
  ...words('ConsumerGroupDescription_is_simple_consumer_group ConsumerGroupDescription_authorized_operations'),
  ...words('MemberDescription_host MemberDescription_client_id MemberDescription_consumer_id'),
  ...words('MemberDescription_group_instance_id MemberDescription_assignment MemberDescription_target_assignment'),
  ...words('MemberAssignment_partitions'),
  ...words('DescribeTopics DescribeTopics_result_topics TopicCollection_of_topic_names TopicCollection_destroy'),
  ...words('TopicDescription_name TopicDescription_topic_id TopicDescription_is_internal TopicDescription_error'),
  ...words('TopicDescription_authorized_operations TopicDescription_partitions'),
  ...words('TopicPartitionInfo_partition TopicPartitionInfo_leader TopicPartitionInfo_isr TopicPartitionInfo_replicas'),
]

export const FUNCTIONS = [...WIDE, ...OF_CLIENTS, ...OF_ADMIN]

/** A pointer is a number, and NULL is 0. */
export type CFunction<Result = number> = (...given: readonly (number | bigint)[]) => Result

export type Functions = {
  readonly [Name in (typeof FUNCTIONS)[number]]: CFunction<Name extends (typeof WIDE)[number] ? bigint : number>
}
