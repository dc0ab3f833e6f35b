/**
 * Generates the recovery steps: new records and requests that are sent in rounds after a trial's faults have ended.
 * They show whether a simulated service accepts input again (see check-recovery.ts).
 */
import { type Micros, type Millis, msToUs } from '../../../base/time.ts'
import { type InputOperation, isEntityStep, toFeed } from '../../../config/input.ts'
import { freshId } from '../../../plan/conditions/fresh-ids.ts'
import { isTarget } from '../injection/input-steps.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from '../../definition/input/generate-entity.ts'
import { serviceInput } from '../../definition/input/service-input.ts'
import { routeNames } from '../requests/http-messages.ts'
import { apiOf, isCall } from '../api/service-api.ts'
import { RECOVERY_HOST } from '../requests/sent-requests.ts'
import type { RecoverablePlan } from '../../../../workloads/run-record.ts'

/**
 * When the rounds begin, as fractions of `recoveryMs`. There are many, because a correct service may fail once for each
 * stale connection, and each failure may open its circuit breaker again.
 */
const EARLY_ROUNDS = [0, 1 / 128, 1 / 64, 1 / 32, ...Array.from({ length: 15 }, (_, at) => (at + 1) / 16)]
/** The rounds after `recoveryMs` has passed. There are several, because a service may refuse a step for its content. */
const FINAL_ROUNDS_MS = [0, 2_000, 4_000, 6_000]
/** Enough rounds to meet a refusal that only a part of the steps get. */
export const MANY_ROUNDS_MS = Array.from({ length: 16 }, (_, at) => at * 2_000)
/** New keys are numbered from here, above the numbers in the keys of a trial. */
const FIRST_NEW_KEY = 1_000

/** The steps of one feed, route or kind of entity, for one partition or instance. */
export interface RecoverySeries {
  /** The index of that partition or instance. */
  readonly target: number
  /** Each round has a single step or the steps of one entity. Their `at` counts from the first round. */
  readonly rounds: readonly (readonly InputOperation[])[]
}

export interface RecoveryInput {
  readonly series: readonly RecoverySeries[]
  /**
   * Which rounds to send. With `accepted`, a series ends at the first round whose requests get a 2xx. Only the final
   * drain shows dead letters, so a run that has some is repeated with `all`. A list has the ids of the operations to
   * send.
   */
  readonly extent: 'accepted' | 'all' | readonly number[]
}

export const stepsOf = (series: readonly RecoverySeries[] = []): readonly InputOperation[] =>
  series.flatMap(({ rounds }) => rounds.flat())

/**
 * Returns when each round begins.
 * @param finalMs the times of the last rounds, counted from the end of `recoveryMs`
 */
export const roundsOver = (recoveryMs: Millis, finalMs = FINAL_ROUNDS_MS): readonly Millis[] => [
  ...EARLY_ROUNDS.map(share => share * recoveryMs),
  ...finalMs.map(ms => recoveryMs + ms),
]

export function recoverySeries(
  service: InputDefinition,
  plan: RecoverablePlan,
  timesMs: readonly Millis[],
): RecoverySeries[] {
  const { definition } = service
  const { name, feeds, requests = [], entities = [] } = definition
  const { operations, topics, rootKey } = plan
  const partitionsOf = (topic: string): number => topics.find(one => one.name === topic)?.partitions ?? 0
  const instancesOf = (program: string) => operations.filter(one => one.f === 'run' && one.script === program).length
  let id = freshId(operations)
  const seriesFor = (targets: number, generate: (round: number) => readonly InputOperation[]) =>
    Array.from({ length: targets }, (_, target) => {
      const placed = (step: InputOperation, at: Micros): InputOperation =>
        step.f === 'send' ? { ...step, at, partition: target % partitionsOf(step.topic) } : { ...step, at }
      const rounds = timesMs.map((ms, round) => {
        const steps = generate(round).filter(
          step =>
            isEntityStep(step) || (step.f === 'request' && isCall(definition, step)) || isTarget(definition, step),
        )
        id += Math.max(1, steps.length)
        return steps.map(step => placed(step, msToUs(Math.ceil(ms))))
      })
      return { target, rounds }
    })
  const single = (step: InputOperation) => serviceInput(service).generate([step], rootKey) as InputOperation[]
  const common = { at: 0, client: RECOVERY_HOST }
  // Usual and new keys alternate: a service may block a key after a dead letter, or know only the usual keys.
  const keyOf = (round: number): string => `k${round % 2 === 0 ? round : FIRST_NEW_KEY + id}`
  const programs = [name, ...Object.keys(definition.services ?? {})]
  const widest = Math.max(...feeds.map(feed => partitionsOf(feed.name)), ...programs.map(instancesOf))
  const api = apiOf(definition)
  // The final reads show whether reads work again. Nobody reads these writes, so they may repeat values of the plan.
  const ofWrites = (api?.functions ?? []).flatMap(f => {
    const planned = operations.filter(one => one.f === 'request' && one.route === f) as InputOperation[]
    const targets = api!.isRead(f) || planned.length === 0 ? 0 : instancesOf(api!.targetOf(f).service)
    return seriesFor(targets, round => [{ ...planned[round % planned.length]!, ...common, id }])
  })
  return [
    ...ofWrites,
    ...feeds.flatMap((feed, feedIndex) =>
      seriesFor(hasSingleRecords(definition, feed) ? partitionsOf(feed.name) : 0, round =>
        single({
          ...common,
          id,
          f: 'send',
          topic: feed.name,
          partition: null,
          key: keyOf(round),
          ...toFeed(feedIndex),
        }),
      ),
    ),
    ...routeNames(requests).flatMap((route, at) =>
      seriesFor(instancesOf(requests[at]!.service ?? name), () => single({ ...common, id, f: 'request', route })),
    ),
    ...entities.flatMap(entity =>
      seriesFor(widest, () => newEntity(service, entity, { number: FIRST_NEW_KEY + id, firstId: id, seed: rootKey })),
    ),
  ]
}
