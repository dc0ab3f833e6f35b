/**
 * The workload of a service with a `command`: that of any service, but the rounds say when records are fed and when the
 * processes stop, and topics that the definition leaves out are learned.
 */
import type { ClientContext, ClientRecorder, Workload } from '../../../workloads/contract.ts'
import { optionalKey, type Outside, OutsideKey, type ReadonlyOutside } from '../../../workloads/outside.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ClientSpec, OperationDraft, PlanOperation, WorkloadShape } from '../../config/workload.ts'
import type { Env } from '../../env/env.ts'
import type { Json } from '../../history/operation.ts'
import type { CommandRuntime } from '../runtime/process/contract.ts'
import { watchMissingValues, withMissingValues } from '../runtime/process/secrets/missing-values.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import type { Program } from '../definition/programs.ts'
import { SERVICE_ACTIVITY } from '../service-activity.ts'
import { FIRST_ID } from '../traces.ts'
import { FOR_FAILURES } from '../traffic/parked-records.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { judgeRounds } from '../verdict/judge-rounds.ts'
import { ROUND_STATE, type RoundEvent, ROUNDS_HOST, type RoundState } from './round-state.ts'
import type { InputDefinition } from '../input/generate-entity.ts'
import { CLEAN_EXIT } from '../../base/exit-reason.ts'

/** What the rounds need for their plans. */
export interface CommandService extends InputDefinition {
  readonly programs: readonly Program[]
  databases(shape: WorkloadShape): readonly { readonly client: ClientSpec; readonly start: OperationDraft }[]
}

/** Undefined for any workload but that of a service with a `command`. */
export const commandOf = (workload: Workload): CommandService | undefined =>
  workload.command as CommandService | undefined

/** Kafka Streams keeps its state and its intermediate records there. */
export const isOwnTopic = (name: string): boolean => /^__|-(?:changelog|repartition)$/.test(name)

/** The definition with the topics that this trial has shown. */
export const LEARNED = optionalKey<ServiceDefinition>('service-learned-definition')
/** By host, its latest process. */
const PROCESSES = new OutsideKey('service-command-processes', () => new Map<string, Env>())
/** Behind the ids of the faults that the nemesis injects. */
const FIRST_CUT = 10_000

/** @param workloadOf makes the workload of a service with these topics */
export function commandWorkload(
  service: CommandService,
  runtime: CommandRuntime,
  workloadOf: (definition: ServiceDefinition) => Workload,
): Workload {
  const { definition } = service
  const { compare: _compare, ...usual } = workloadOf(definition)
  const learned = (outside: ReadonlyOutside): ServiceDefinition => LEARNED.in(outside) ?? definition
  return {
    ...usual,
    command: service,
    draw() {
      throw new TrialError(
        'config',
        `service '${definition.name}' has a \`command\`, so it runs in real time and no plan can be generated for it`,
        'run it with `trial run`',
      )
    },
    client(context) {
      const { env, outside, allOperations } = context
      const state = ROUND_STATE.of(outside)
      if (LEARNED.in(outside) === undefined) LEARNED.set(outside, withFeeds(definition, allOperations))
      PROCESSES.of(outside).set(env.node, env)
      return workloadOf(learned(outside)).client(inRounds(context, state))
    },
    receive(host, event, outside) {
      if (host === ROUNDS_HOST) apply(event as RoundEvent, outside)
      else runtime.receive(outside, host, event as Json)
    },
    restartsAfter: end =>
      !ROUND_STATE.in(end.outside).stop.isSettled &&
      // One that ends whenever it is idle has not failed to start, so its supervisor is as patient as during faults.
      usual.restartsAfter!(end.reason === CLEAN_EXIT ? { ...end, faults: 'active' } : end),
    drain(context) {
      const { outside } = context
      return workloadOf(LEARNED.set(outside, withWrites(learned(outside), outside))!).drain(context)
    },
    runUserCheck: (history, outside) => watchMissingValues(outside, () => usual.runUserCheck!(history, outside)),
    check: (history, context, outside) =>
      judgeRounds(learned(outside), { history, outside, ...ROUND_STATE.in(outside) }, compared =>
        withMissingValues(workloadOf(learned(outside)).check!(history, context, compared), outside),
      ),
  }
}

function inRounds(context: ClientContext, state: RoundState): ClientContext {
  const recorder: ClientRecorder = {
    invoke(f, value, extra) {
      const open = context.recorder.invoke(f, value, extra)
      return {
        fail: error => open.fail(error),
        info: error => open.info(error),
        ok(result) {
          for (const [, partition, [offset, id]] of f === 'send'
            ? (result as [string, string, [number, number]][])
            : [])
            state.stored.set(FIRST_ID + id, { partition, offset })
          open.ok(result)
        },
      }
    },
  }
  return { ...context, recorder, stop: state.stop, isBusy: () => false, isAsked: id => state.isAsked(FIRST_ID + id) }
}

function apply(event: RoundEvent, outside: Outside): void {
  const state = ROUND_STATE.of(outside)
  const processes = PROCESSES.in(outside)
  if ('feed' in event) state.feed(event.feed, event.isCalm)
  else if ('cut' in event) {
    const id = FIRST_CUT + state.cuts++
    processes.get(event.cut)?.observe({ kind: 'fault', phase: 'start', id, fault: 'break', text: event.text })
  } else if ('stop' in event) {
    // In real time only the rounds can tell a slow machine from a service that is stuck.
    const traffic = TRAFFIC.in(outside)
    traffic?.finishes()
    SERVICE_ACTIVITY.of(outside).finishes(traffic?.now() ?? 0)
    state.finish()
  } else {
    state.uncommitted = new Set(event.uncommitted)
    state.doubt = event.doubt
  }
}

/** Sends name their feed by its index. */
function withFeeds(definition: ServiceDefinition, operations: readonly PlanOperation[]): ServiceDefinition {
  if (definition.feeds.length > 0) return definition
  const feeds: { readonly name: string }[] = []
  for (const one of operations) if (one.f === 'send') feeds[one.size] = { name: one.topic }
  return { ...definition, feeds }
}

/** A record in a dead-letter topic is not lost, whatever `writes` names. */
function withWrites(definition: ServiceDefinition, outside: ReadonlyOutside): ServiceDefinition {
  const { writes = [], feeds } = definition
  const { writtenTopics = [], readTopics = new Set<string>() } = TRAFFIC.in(outside) ?? {}
  const isResult = (name: string): boolean =>
    writes.length === 0 && !readTopics.has(name) && !feeds.some(feed => feed.name === name)
  const further = [...writtenTopics].filter(
    name => !writes.some(one => one.name === name) && !isOwnTopic(name) && (isResult(name) || FOR_FAILURES.test(name)),
  )
  return { ...definition, writes: [...writes, ...further.sort().map(name => ({ name }))] }
}
