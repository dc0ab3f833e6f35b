/**
 * Generates deploys that interrupt a service while it processes input. Shutdown code is only tested if SIGTERM arrives
 * while a record is being processed, between its side effect and its offset commit, or while work that was already
 * committed or acknowledged is still pending.
 */
import fc, { type Arbitrary } from 'fast-check'
import { type Micros, msToUs } from '../../base/time.ts'
import type { ProgramDraft, WorkloadDraft } from '../../config/workload.ts'
import { micros } from '../../nemesis/draw-action.ts'
import type { Fault, FaultAction, Occurrence, Target, TriggerEvent } from '../../nemesis/fault.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { FaultRate } from '../generate-options.ts'
import { type Chain, RECEIVER, SENDER } from '../scenarios/services.ts'
import { RESPONDED } from './request-kills.ts'

type Step = Chain[number]

/** Replacing more instances than this would lengthen a plan without making it more likely to find a bug. */
const MAX_TURNS = 3
/** Time for an instance to end and for its group to rebalance, after which the next step comes. */
const STEP_US = msToUs(12_000)
/** Percentage of the plans with a deploy, where other faults are allowed too. */
export const DEPLOY_SHARE = 25
const GAP = micros(1, 2_000)
const EARLY = fc.integer({ min: 1, max: 4 })

export interface DeployBounds {
  readonly draft: WorkloadDraft
  readonly chaosUs: Micros
  readonly faultRate: FaultRate
}

/** Generates a deploy or a scaling. A low fault rate replaces one instance, and a high rate gives two in sequence. */
export function deployChain(bounds: DeployBounds): Arbitrary<Chain> {
  if (bounds.faultRate === 'low') return ofOneInstance(bounds)
  const programs = bounds.draft.programs ?? []
  const one = fc.oneof(
    { weight: 4 * programs.length, arbitrary: ofOneInstance(bounds) },
    ...programs.flatMap(program => ofProgram(program, bounds)),
  )
  return bounds.faultRate === 'high' ? fc.tuple(one, one).map(([first, next]) => followedBy(first, next)) : one
}

/** Returns the extra time that the fault phase needs for all steps to start. The last step may outlast the phase. */
export const timeForSteps = (steps: Chain): Micros => Math.max(0, steps.length - 1) * STEP_US

/** The machines that these faults start. */
export const sparesOf = (faults: readonly Fault[]): readonly string[] =>
  faults.flatMap(({ action }) => (action.kind === 'scale-up' && 'host' in action.target ? [action.target.host] : []))

function followedBy(first: Chain, next: Chain): Chain {
  const later = ({ when, ...step }: Step): Step => ({
    ...step,
    when: 'at' in when ? when : { ...when, since: first.length + (when.since ?? -1) },
  })
  return [...first, ...next.map(later)]
}

/** Replaces the instance that is processing input, whichever program it runs. */
function ofOneInstance({ draft }: DeployBounds): Arbitrary<Chain> {
  const atWork = momentOf(draft, undefined).map(when => ({ when, target: SENDER }))
  const afterRow = fc.record({
    when: fc.record({
      on: fc.constant({ kind: 'database-commit', phase: 'durable' } as const),
      nth: EARLY,
      after: NOW,
    }),
    target: fc.constant(RECEIVER),
  })
  const aim = draft.database === undefined ? atWork : fc.oneof(atWork, atWork, atWork, afterRow)
  return fc.tuple(aim, GAP).map(([{ when, target }, gapUs]): Chain => [{ when, action: deployOf(target, gapUs) }])
}

function ofProgram({ hosts, spares }: ProgramDraft, { draft, chaosUs }: DeployBounds) {
  const turns = fc.shuffledSubarray([...hosts], { minLength: hosts.length }).map(all => all.slice(0, MAX_TURNS))
  // The trigger needs a timeout, because an instance may own no partitions, or may not use Kafka at all.
  const atWork = (host: string, within: Micros): Arbitrary<Occurrence> =>
    momentOf(draft, host).map(when => ({ ...when, within }))
  const first = (host: string): Arbitrary<Occurrence> => atWork(host, Math.floor(0.8 * chaosUs))
  const shape = (weight: number, steps: (order: readonly string[]) => readonly Arbitrary<Step>[]) => ({
    weight,
    arbitrary: turns.chain((order): Arbitrary<Chain> => fc.tuple(...steps(order))),
  })
  const deployed = (host: string, when: Arbitrary<Occurrence>): Arbitrary<Step> =>
    fc.record({ when, action: GAP.map(gapUs => deployOf({ host }, gapUs)) })
  const scaled = (kind: 'scale-up' | 'scale-down', host: string, when: Arbitrary<Occurrence>): Arbitrary<Step> =>
    when.map(drawn => ({ when: drawn, action: { kind, target: { host } } }))

  const inTurn = shape(2, order =>
    order.map((host, turn) => deployed(host, turn === 0 ? first(host) : afterStartOf(order[turn - 1]!, turn - 1))),
  )
  const together = shape(1, order =>
    order.map((host, turn) => deployed(host, turn === 0 ? first(host) : afterStep(0, NOW))),
  )
  if (spares.length === 0) return [inTurn, together]
  // Each successor starts before its predecessor gets SIGTERM.
  const surge = shape(3, order =>
    order.slice(0, spares.length).flatMap((host, turn) => [
      scaled('scale-up', spares[turn]!, turn === 0 ? first(host) : afterStep(2 * turn - 1, micros(0, 3_000))),
      scaled(
        'scale-down',
        host,
        atWork(host, STEP_US / 2).map(when => ({ ...when, nth: 1, since: 2 * turn })),
      ),
    ]),
  )
  const more = shape(1, ([host]) => [scaled('scale-up', spares[0]!, first(host!))])
  const fewer = shape(1, ([host]) => [scaled('scale-down', host!, first(host!))])
  return [inTurn, together, surge, more, ...(hosts.length > 1 ? [fewer] : [])]
}

const NOW = fc.constant(0)

const deployOf = (target: Target, gapUs: Micros): FaultAction => ({ kind: 'deploy', target, gapUs })

const afterStep = (since: number, delay: Arbitrary<Micros>): Arbitrary<Occurrence> =>
  delay.map(after => ({ on: { kind: 'fault' }, nth: 1, after, since }))

/** Triggers while the new instance joins its group or catches up with its backlog. */
const afterStartOf = (host: string, since: number): Arbitrary<Occurrence> =>
  micros(100, 6_000).map(after => ({ on: { kind: 'process-started', host }, nth: 1, after, since }))

/** Generates a trigger on an action of the instance at `host`, or of any instance if `host` is undefined. */
function momentOf({ services = [], written = [], called = [], hasSqlite }: WorkloadDraft, host: string | undefined) {
  const moment = (weight: number, event: Arbitrary<TriggerEvent>, after: Arbitrary<Micros>) => ({
    weight,
    arbitrary: fc.record({ on: event.map(on => (host === undefined ? on : { ...on, host })), nth: EARLY, after }),
  })
  const of = (event: TriggerEvent): Arbitrary<TriggerEvent> => fc.constant(event)
  // The producers of the input also send Produce requests, so the trigger must name an instance.
  const sends = fc
    .constantFrom(...services)
    .map((one): TriggerEvent => ({ kind: 'request-sent', apiKey: ApiKey.Produce, host: one }))
  const commit = { kind: 'request-sent', apiKey: ApiKey.OffsetCommit, orApiKey: ApiKey.TxnOffsetCommit } as const
  return fc.oneof(
    moment(5, of({ kind: 'service-fetched' }), fc.oneof(NOW, micros(0, 20), micros(20, 500))),
    moment(2, of(commit), fc.oneof(NOW, micros(0, 300))),
    ...(called.length === 0 ? [] : [moment(10, of(RESPONDED), NOW)]),
    ...(written.length === 0 ? [] : [moment(2, sends, NOW)]),
    ...(hasSqlite === true ? [moment(2, of({ kind: 'database-commit', phase: 'committed' }), NOW)] : []),
  ) satisfies Arbitrary<Occurrence>
}
