/** Reads the results of librdkafka's admin API into the objects that Confluent's add-on gives to its JavaScript. */
import type { CFunction } from '../module/functions.ts'
import { errorOf, type KafkaError, readError } from './errors.ts'
import type { Library } from './library.ts'
import { epochField, errorField, readList, readPartition } from './partitions.ts'

/** Returns the elements of the array that `get` returns beside its length, or undefined for NULL. */
function arrayOf({ memory, threads }: Library, get: CFunction, owner: number): number[] | undefined {
  const at = get(owner, threads.scratch)
  return at === 0 ? undefined : memory.ints(at, memory.int(threads.scratch))
}

const each = <T>(library: Library, get: CFunction, owner: number, read: (at: number) => T): T[] =>
  (arrayOf(library, get, owner) ?? []).map(at => read(at))

const errorAt = (library: Library, at: number) => at !== 0 && { error: readError(library, at) }

function operationsField(library: Library, get: CFunction, owner: number) {
  const authorizedOperations = arrayOf(library, get, owner)
  return authorizedOperations && { authorizedOperations }
}

function nodeOf({ rd, memory }: Library, at: number): object {
  if (at === 0) return { id: -1, host: '', port: -1 }
  const rack = rd.Node_rack(at)
  const node = { id: rd.Node_id(at), host: memory.text(rd.Node_host(at)), port: rd.Node_port(at) }
  return rack === 0 ? node : { ...node, rack: memory.text(rack) }
}

/** @param hasMessage false if the add-on drops the broker's message */
export function topicErrorOf(library: Library, get: CFunction, result: number, hasMessage: boolean): KafkaError | null {
  const { rd, memory } = library
  const failed = arrayOf(library, get, result)?.find(at => rd.topic_result_error(at) !== 0)
  if (failed === undefined) return null
  const message = hasMessage ? memory.text(rd.topic_result_error_string(failed)) : ''
  return errorOf(library, rd.topic_result_error(failed), message)
}

const kindOf = (isSimple: number) => ({
  isSimpleConsumerGroup: isSimple !== 0,
  protocolType: isSimple !== 0 ? 'simple' : 'consumer',
})

export function listedGroups(library: Library, result: number): object {
  const { rd, memory } = library
  return {
    errors: each(library, rd.ListConsumerGroups_result_errors, result, at => readError(library, at)),
    groups: each(library, rd.ListConsumerGroups_result_valid, result, at => ({
      groupId: memory.text(rd.ConsumerGroupListing_group_id(at)),
      ...kindOf(rd.ConsumerGroupListing_is_simple_consumer_group(at)),
      state: rd.ConsumerGroupListing_state(at),
      type: rd.ConsumerGroupListing_type(at),
    })),
  }
}

function memberOf(library: Library, at: number): object {
  const { rd, memory } = library
  const assignmentOf = (assignment: number) => ({
    topicPartitions: readList(library, rd.MemberAssignment_partitions(assignment)).map(one => ({
      partition: one.partition,
      topic: one.topic,
      ...errorField(library, one.code),
      ...epochField(one.leaderEpoch),
    })),
  })
  const instance = rd.MemberDescription_group_instance_id(at)
  const target = rd.MemberDescription_target_assignment(at)
  return {
    clientHost: memory.text(rd.MemberDescription_host(at)),
    clientId: memory.text(rd.MemberDescription_client_id(at)),
    memberId: memory.text(rd.MemberDescription_consumer_id(at)),
    memberAssignment: null,
    memberMetadata: null,
    ...(instance !== 0 && { groupInstanceId: memory.text(instance) }),
    assignment: assignmentOf(rd.MemberDescription_assignment(at)),
    ...(target !== 0 && { targetAssignment: assignmentOf(target) }),
  }
}

export function describedGroups(library: Library, result: number): object {
  const { rd, memory } = library
  const groups = each(library, rd.DescribeConsumerGroups_result_groups, result, at => {
    const assignor = memory.text(rd.ConsumerGroupDescription_partition_assignor(at))
    const coordinator = rd.ConsumerGroupDescription_coordinator(at)
    return {
      groupId: memory.text(rd.ConsumerGroupDescription_group_id(at)),
      ...errorAt(library, rd.ConsumerGroupDescription_error(at)),
      members: Array.from({ length: rd.ConsumerGroupDescription_member_count(at) }, (_, index) =>
        memberOf(library, rd.ConsumerGroupDescription_member(at, index)),
      ),
      ...kindOf(rd.ConsumerGroupDescription_is_simple_consumer_group(at)),
      protocol: assignor,
      partitionAssignor: assignor,
      state: rd.ConsumerGroupDescription_state(at),
      type: rd.ConsumerGroupDescription_type(at),
      ...(coordinator !== 0 && { coordinator: nodeOf(library, coordinator) }),
      ...operationsField(library, rd.ConsumerGroupDescription_authorized_operations, at),
    }
  })
  return { groups }
}

export function deletedGroups(library: Library, result: number): object {
  const { rd, memory } = library
  return each(library, rd.DeleteGroups_result_groups, result, at => {
    const error = rd.group_result_error(at)
    const groupId = memory.text(rd.group_result_name(at))
    return { groupId, errorCode: error === 0 ? 0 : rd.error_code(error), ...errorAt(library, error) }
  })
}

export function groupOffsets(library: Library, result: number): object {
  const { rd, memory } = library
  return each(library, rd.ListConsumerGroupOffsets_result_groups, result, at => ({
    groupId: memory.text(rd.group_result_name(at)),
    ...errorAt(library, rd.group_result_error(at)),
    partitions: readList(library, rd.group_result_partitions(at)).map(one => ({
      topic: one.topic,
      partition: one.partition,
      offset: one.offset,
      metadata: one.metadata?.toString().split('\0', 1)[0] ?? null,
      ...epochField(one.leaderEpoch),
      ...errorField(library, one.code),
    })),
  }))
}

export const deletedRecords = (library: Library, result: number): object =>
  readList(library, library.rd.DeleteRecords_result_offsets(result)).map(({ topic, partition, offset, code }) => ({
    topic,
    partition,
    lowWatermark: offset,
    ...errorField(library, code),
  }))

export function describedTopics(library: Library, result: number): object {
  const { rd, memory } = library
  const partitionOf = (at: number): object => {
    const leader = rd.TopicPartitionInfo_leader(at)
    return {
      partition: rd.TopicPartitionInfo_partition(at),
      leader: leader === 0 ? null : nodeOf(library, leader),
      isr: each(library, rd.TopicPartitionInfo_isr, at, node => nodeOf(library, node)),
      replicas: each(library, rd.TopicPartitionInfo_replicas, at, node => nodeOf(library, node)),
    }
  }
  return each(library, rd.DescribeTopics_result_topics, result, at => {
    const id = rd.TopicDescription_topic_id(at)
    return {
      name: memory.text(rd.TopicDescription_name(at)),
      topicId: {
        mostSignificantBits: rd.Uuid_most_significant_bits(id),
        leastSignificantBits: rd.Uuid_least_significant_bits(id),
        base64: memory.text(rd.Uuid_base64str(id)),
      },
      isInternal: rd.TopicDescription_is_internal(at) !== 0,
      ...errorAt(library, rd.TopicDescription_error(at)),
      ...operationsField(library, rd.TopicDescription_authorized_operations, at),
      partitions: each(library, rd.TopicDescription_partitions, at, partitionOf),
    }
  })
}

export function listedOffsets(library: Library, result: number): object {
  const { rd } = library
  return each(library, rd.ListOffsets_result_infos, result, at => {
    const one = readPartition(library, rd.ListOffsetsResultInfo_topic_partition(at))
    return {
      topic: one.topic,
      partition: one.partition,
      offset: one.offset,
      ...errorField(library, one.code),
      ...epochField(one.leaderEpoch),
      timestamp: Number(rd.ListOffsetsResultInfo_timestamp(at)),
    }
  })
}
