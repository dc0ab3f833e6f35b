/**
 * The operations that a client may perform on a resource, as a set of bits (KIP-430). Without an authorizer these are
 * all operations that the type of resource has (AclEntry#supportedOperations).
 */

/** Ids of AclOperation. */
const READ = 3
const WRITE = 4
const CREATE = 5
const DELETE = 6
const ALTER = 7
const DESCRIBE = 8
const CLUSTER_ACTION = 9
const DESCRIBE_CONFIGS = 10
const ALTER_CONFIGS = 11
const IDEMPOTENT_WRITE = 12

const setOf = (...operations: readonly number[]): number => operations.reduce((set, id) => set | (1 << id), 0)

/** In a response to a client that did not ask for operations. */
export const NO_AUTHORIZED_OPERATIONS = -2147483648
export const TOPIC_OPERATIONS = setOf(READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS)
export const GROUP_OPERATIONS = setOf(READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS)
export const GROUP_OPERATIONS_WITHOUT_CONFIGS = setOf(READ, DELETE, DESCRIBE)
export const CLUSTER_OPERATIONS = setOf(
  CREATE,
  ALTER,
  DESCRIBE,
  CLUSTER_ACTION,
  DESCRIBE_CONFIGS,
  ALTER_CONFIGS,
  IDEMPOTENT_WRITE,
)
