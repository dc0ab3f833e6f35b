/** The plan of one run of `trial client`: three brokers, one topic, one producer, and a group of two consumers. */
import { consumerSpec } from '../../../../../workloads/draft-parts.ts'
import { feederSpec, userTopicSpec } from '../../../../../workloads/user/fed-topics.ts'
import { servedPlan } from '../../../../backend/served/served-plan.ts'
import type { MetadataMode } from '../../../../config/cluster.ts'
import type { Conditions } from '../../../../config/conditions.ts'
import type { Plan } from '../../../../plan/plan.ts'
import type { Program } from '../../../../service/definition/programs.ts'
import { workloadShapeOf } from '../../../../trial/process/process-plan.ts'
import { COMMAND_SERVER, COMMAND_SERVER_WITH_ZOOKEEPER } from '../../../../service/hosting/process/server-settings.ts'
import { libraryWorkload } from '../library-workload.ts'
import { needsUpstream, UPSTREAM_HOST } from '../upstream.ts'
import {
  CALLS_VARIABLE,
  type ClientRole,
  type ConsumerCall,
  FLAGS,
  PARTITIONS,
  ROLES,
  TOPIC,
} from '../verifiable-protocol.ts'

const BROKERS = 3
const HOSTS: Readonly<Record<ClientRole, readonly string[]>> = {
  producer: ['producer'],
  consumer: ['consumer-1', 'consumer-2'],
}

/** The words that start each program. One of them may be absent. */
export type Commands = { readonly [R in ClientRole]?: readonly string[] | undefined }

export function programsOf(commands: Commands, calls: readonly ConsumerCall[] = []): readonly Program[] {
  const env = { [CALLS_VARIABLE]: calls.join() }
  return ROLES.flatMap(name => {
    const words = commands[name]
    return words === undefined
      ? []
      : { name, definition: { command: [...words, ...FLAGS[name]], env }, hosts: HOSTS[name], spares: [] }
  })
}

export function libraryPlan(
  programs: readonly Program[],
  seed: string,
  metadata: MetadataMode | undefined,
  conditions?: Conditions,
): Plan {
  const server = metadata === 'zookeeper' ? COMMAND_SERVER_WITH_ZOOKEEPER : COMMAND_SERVER
  const base = servedPlan({ brokers: BROKERS, metadata, topics: [], server, seed, beyondBudget: false }, Date.now())
  const shape = workloadShapeOf(base)
  const starts = programs.flatMap(({ name, hosts }) => hosts.map(client => ({ client, script: name })))
  const ownProducers = programs.some(({ name }) => name === 'producer') ? [] : HOSTS.producer
  return {
    ...base,
    workload: libraryWorkload.name,
    ...(conditions && { conditions }),
    topics: [userTopicSpec(shape, { name: TOPIC, partitions: PARTITIONS })],
    clients: [
      ...ownProducers.map(host => feederSpec(shape, host)),
      ...starts.map(({ client }) => consumerSpec(shape, client)),
      ...(needsUpstream(conditions) ? [feederSpec(shape, UPSTREAM_HOST)] : []),
    ],
    operations: starts.map((start, id) => ({ ...start, id, at: 0, f: 'run', deployment: 'running' })),
    timing: { ...base.timing, warmsUp: true },
  }
}
