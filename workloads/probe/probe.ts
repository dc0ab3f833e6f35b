/**
 * What `trial guarantees FILE` runs on a user's cluster: a client for each topic keeps writing to all its partitions
 * while one failure happens. `src/campaign/subjects/cluster-config` writes the plans, so `trial run` does not offer
 * this workload.
 */
import type { TopicState } from '../../checkers/probe/probe-history.ts'
import { InvariantError } from '../../src/base/assert.ts'
import type { Task } from '../../src/base/task.ts'
import { US_PER_SECOND } from '../../src/base/time.ts'
import { DEFAULT_ADMIN_CONFIG } from '../../src/config/client.ts'
import { isInternalTopic, OFFSETS_TOPIC } from '../../src/config/described-cluster.ts'
import type { TopicSpec } from '../../src/config/workload.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { TopicDescription } from '../../src/kafka/client/admin/topic-calls.ts'
import { drainTopics } from '../clients/drain.ts'
import { plainName } from '../clients/records.ts'
import type { ClientRecorder, DrainContext, DrainResult } from '../contract.ts'
import { fence, fetchOffset, runProbe } from './probe-client.ts'
import type { BuiltInWorkload } from '../kinds.ts'
import type { BuiltInState } from '../built-in-state.ts'

/** The plans of this workload give the final read at least twice as long. */
export const PATIENCE_US = 90 * US_PER_SECOND

export const probe: BuiltInWorkload = {
  kind: 'built-in',
  name: 'cluster-probe',
  describes: "writes to each partition of a user's cluster while one failure happens",
  draw() {
    throw new InvariantError('the plans of a described cluster are not generated')
  },
  client: runProbe,
  drain,
  checkers: ['kafka-log', 'probe'],
}

/** A topic may be gone, or stay without a leader. That must not keep the other topics from being read. */
function* drain(context: DrainContext<BuiltInState>): Task<DrainResult> {
  const { env, topics, bootstrapServers } = context
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, clientId: 'drain', bootstrapServers })
  const states = yield* awaitLeaders(context, admin)
  for (const topic of topics) {
    const state = states.get(topic.name)!
    const isStuck = state === 'read' && isInternalTopic(topic.name) && !(yield* readCoordinators(context, admin, topic))
    states.set(topic.name, isStuck ? 'offline' : state)
  }
  admin.close()
  const readable = topics.filter(({ name }) => !isInternalTopic(name) && states.get(name) === 'read')
  // The settings of the user's producer say nothing about a reader.
  const read = yield* drainTopics({ ...context, topics: readable, clients: [] }, plainName)
  context.recorder.invoke('read-topics', null, { drain: true }).ok(Object.fromEntries(states))
  return { ...read, complete: ![...states.values()].includes('offline') }
}

/** A broker that has just started may know no topics and no leaders yet, so only their lasting absence counts. */
function* awaitLeaders({ env, topics }: DrainContext<BuiltInState>, admin: Admin): Task<Map<string, TopicState>> {
  const deadline = env.now() + PATIENCE_US
  for (;;) {
    const cluster = yield* admin.describeCluster()
    if (cluster.ok) {
      const described = new Map(cluster.value.topics.map(topic => [topic.name, topic]))
      const states = new Map(topics.map(({ name }) => [name, stateOf(described.get(name))]))
      if (env.now() >= deadline || [...states.values()].every(state => state === 'read')) return states
    }
    yield* env.sleep(US_PER_SECOND).wait()
  }
}

function stateOf(topic: TopicDescription | undefined): TopicState {
  if (topic === undefined) return 'missing'
  return topic.partitions.every(({ leaderId }) => leaderId >= 0) ? 'read' : 'offline'
}

/** @returns false if a coordinator has not responded */
function* readCoordinators(
  { recorder, runState }: DrainContext<BuiltInState>,
  admin: Admin,
  topic: TopicSpec,
): Task<boolean> {
  const final: ClientRecorder = { invoke: (f, value, extra) => recorder.invoke(f, value, { ...extra, drain: true }) }
  if (topic.name !== OFFSETS_TOPIC) {
    for (let partition = 0; partition < topic.partitions; partition++)
      if (!(yield* fence(admin, final, topic, partition))) return false
    return true
  }
  for (const [group, partition] of runState.probedGroups) {
    const invoked = final.invoke('fetch', [group, null], { probe: partition })
    const fetched = yield* fetchOffset(admin, group)
    if (!fetched.ok) {
      invoked.fail(fetched.error)
      return false
    }
    invoked.ok([group, fetched.value])
  }
  return true
}
