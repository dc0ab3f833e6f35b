/** Declares and validates the fields with which the entry of a service performs generated operations. */
import {
  type ClientIdentity,
  type GeneratedClients,
  generatedClients,
  type Invocation,
  type OperationGenerator,
} from '../../../../workloads/user/operations/definition.ts'
import { checkOperations } from '../../../../workloads/user/scripts/definition-problems.ts'
import { checkCheckers, type WorkloadChecker } from '../../../../workloads/user/scripts/history-checkers.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import type { Program } from '../../definition/programs.ts'
import { hasOnlyCalls } from '../../definition/resolve-service.ts'
import type { Refuse } from '../../../definition/refusal.ts'

/** The argument of the default export of an `entry` that performs generated operations. */
export interface ModuleContext extends ClientIdentity {
  /** The addresses of the simulated brokers, as in the variable `KAFKA_BROKERS`. */
  readonly brokers: string[]
  /** 0 for the first process of this instance, then 1, 2, ... */
  readonly incarnation: number
}

export interface OperationOptions {
  /**
   * Generates operations, as in `defineWorkload`. The default export of `entry` then gets a `ModuleContext`, and
   * returns the function that performs one operation. Each instance is one client.
   */
  readonly generator?: OperationGenerator<Invocation>
  /**
   * Every instance performs these after all faults have healed and all other operations have ended.
   * @default []
   */
  readonly finalOperations?: readonly Invocation[]
  /**
   * Smallest and largest number of generated operations in a trial.
   * @default [30, 90]
   */
  readonly operations?: readonly [number, number]
  /** Checkers of the generated operations, as in `defineWorkload`. */
  readonly checkers?: readonly WorkloadChecker[]
}

const OPERATION_FIELDS = ['generator', 'finalOperations', 'operations', 'checkers'] as const

/** Client libraries keep Kafka's timeouts, so an open transaction alone may hold up a reader for over a minute. */
const RECOVERY_MS = 300_000
const LIMITS_OF_OPERATIONS = ['crashes', 'skippedRecords', 'rereadRecords']

/** @returns undefined for a service without a generator */
export function clientsOf(definition: ServiceDefinition, [main]: readonly Program[]): GeneratedClients | undefined {
  const { name, generator, recoveryMs = RECOVERY_MS } = definition
  if (generator === undefined) return undefined
  const hosts = new Map(main!.hosts.map((host, index) => [`${name}-${index + 1}`, host]))
  return generatedClients({ ...definition, generator, recoveryMs }, `service '${name}'`, hosts)
}

/** Such a service needs no reference runs, and none of the checks of consumers. */
export const hasOnlyOperations = ({ generator, feeds, requests = [], entities = [], api }: ServiceDefinition) =>
  generator !== undefined && api === undefined && feeds.length + requests.length + entities.length === 0

export function checkOperationOptions(definition: ServiceDefinition, refuse: Refuse): void {
  const { generator, command, checkers, feeds, writes = [] } = definition
  const given = OPERATION_FIELDS.find(field => definition[field] !== undefined)
  if (given === undefined) return
  if (generator === undefined)
    refuse(`has \`${given}\`, but no \`generator\``, "add one, such as fc.constant({ f: 'read', value: null })")
  if (command !== undefined)
    refuse('has both `generator` and `command`', 'only an `entry` can export a function; call a `command` with `api`')
  if (definition.scales === true)
    refuse('has both `generator` and `scales`', 'each instance is one client, so set their number with `instances`')
  if (hasOnlyCalls(definition) && (definition.defaultCheck === true || definition.sinks !== undefined))
    refuse(
      'asks for the default check, but has only generated operations, which that check does not follow',
      'add `feeds` or `requests`, or leave out `sinks` and `defaultCheck`',
    )
  if (hasOnlyOperations(definition) && definition.records !== undefined)
    refuse('has `records`, but no feeds', 'the number of generated operations is set with `operations`')
  const limit = Object.keys(definition.limits ?? {}).find(name => !LIMITS_OF_OPERATIONS.includes(name))
  if (hasOnlyOperations(definition) && limit !== undefined)
    refuse(`has \`limits.${limit}\`, which is not measured for generated operations`, 'remove it, or add `feeds`')
  checkOperations(definition, refuse)
  const [unused] = checkCheckers(checkers, [...feeds, ...writes], refuse)
  if (unused !== undefined) refuse(`has an option without an effect: ${unused}`, 'remove it')
}
