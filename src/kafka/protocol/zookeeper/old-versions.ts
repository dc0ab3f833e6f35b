/**
 * Request versions that Kafka 4.0 removed (KIP-896), and that brokers in ZooKeeper mode serve. The tables of 4.3 still
 * say in which version each field began, so they describe these versions too, but for the fields that went with them.
 */
import { MESSAGE_TABLES } from '../generated/tables.ts'
import { type FieldTable, lazyTable, type MessageTable } from '../schema.ts'

/** By the name of the API. */
export const LOWEST_OLD_VERSIONS: Readonly<Record<string, number>> = {
  // Version 0 keeps the offsets in ZooKeeper.
  OffsetCommit: 1,
  CreateTopics: 0,
  DeleteTopics: 0,
  OffsetForLeaderEpoch: 0,
  WriteTxnMarkers: 0,
  DescribeAcls: 0,
  CreateAcls: 0,
  DeleteAcls: 0,
  DescribeConfigs: 0,
  AlterReplicaLogDirs: 0,
  DescribeLogDirs: 0,
  CreateDelegationToken: 0,
  RenewDelegationToken: 0,
  ExpireDelegationToken: 0,
  DescribeDelegationToken: 0,
}

/** By structure, with the field that each follows. */
const REMOVED_FIELDS: Readonly<Record<string, readonly [after: string, field: FieldTable]>> = {
  OffsetCommitRequestOffsetCommitRequestPartition: [
    'committedLeaderEpoch',
    { name: 'commitTimestamp', type: 'int64', versions: [1, 1], default: -1 },
  ],
  // Kafka 3.9 never sets it.
  DescribeConfigsResponseDescribeConfigsResourceResult: [
    'readOnly',
    { name: 'isDefault', type: 'bool', versions: [0, 0], default: false },
  ],
}

/** The name of the table that has the old versions of a message. */
export const oldMessageName = (name: string): string => `Old${name}`

function withRemovedField(struct: string, fields: readonly FieldTable[]): readonly FieldTable[] {
  const removed = REMOVED_FIELDS[struct]
  return fields.flatMap(field => (field.name === removed?.[0] ? [field, removed[1]] : [field]))
}

export const OLD_TABLES: readonly MessageTable[] = MESSAGE_TABLES.flatMap(table => {
  const { name, kind, apiKey, versions, flexible } = table
  const lowest = LOWEST_OLD_VERSIONS[name.replace(/Request$|Response$/, '')]
  if (lowest === undefined) return []
  const head = { name: oldMessageName(name), kind, apiKey, versions: [lowest, versions[0]! - 1], flexible }
  return lazyTable({ ...head, unstable: false }, () => ({
    fields: table.fields,
    structs: Object.fromEntries(
      Object.entries(table.structs).map(([struct, fields]) => [struct, withRemovedField(struct, fields)]),
    ),
  }))
})
