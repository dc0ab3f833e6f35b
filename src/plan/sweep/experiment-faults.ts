/** Translates each fault of fault-catalogue.ts into the sequence of nemesis faults that simulates it. */
import { type Micros, type Millis, msToUs } from '../../base/time.ts'
import { fitsPoint, type InjectionPoint } from '../../config/injection-point.ts'
import type { ActionOf, FaultAction, Occurrence, Target } from '../../nemesis/fault.ts'
import { type Chain, RECEIVER, SENDER } from '../scenarios/services.ts'
import type { AimedFault, Experiment } from './experiment.ts'
import type { ExperimentFault } from './fault-catalogue.ts'
import { refusalOf, refusesConnection } from './refusals.ts'
import { without } from '../../base/without.ts'

/** Longer than the usual interval of automatic commits. */
const TIMER_HOLD_US = msToUs(7_000)
const MOMENT_US = msToUs(1)
const RESTART_US = msToUs(50)
/** The time in which the controller elects new leaders and the brokers learn of them. */
const ELECTION_US = msToUs(300)
/** Outlasts an election, and ends before an offset commit that waits for its replicas times out. */
export const STALL_FOR_MOVE_US = msToUs(1_000)
const RESPONSE_US = msToUs(100)
const BEYOND_TIMEOUT_US = msToUs(1_000)
/** Longer than the retries of kafkajs. */
const REFUSAL_MS = 15_000
/** Longer than the request timeout of most clients. */
const DELAY_MS = 35_000
/** Longer than a request timeout of most clients, together with their retries. */
const ISOLATION_MS = 60_000
/** Each isolation leaves one outcome unknown, which only some of the next operations can show to be mishandled. */
const ISOLATIONS = { most: 8, withinUs: msToUs(120_000) }
/** After these shares of that time, the client library may have given up while the user's code still retries. */
const SHORTER_ISOLATIONS = [1 / 2, 1 / 3, 1 / 4, 1 / 6]
/** Longer than a usual lease. */
const CLOCK_STEP_MS = 60_000
const STROBE_US = msToUs(30)
const WRONG_CLOCK_US = msToUs(10_000)

/** The times that depend on the timeouts of the clients and brokers. */
export interface FaultTimes {
  /** How long a message is held back while its process keeps running. It must be below the request timeout. */
  readonly holdUs: Micros
  /** Longer than the session of a broker, so that a follower becomes the leader. */
  readonly brokerDownUs: Micros
  /** After a session has expired, another instance needs this time to take over and to work. */
  readonly takeOverUs: Micros
}

/** These times suit the default settings of client libraries on the default cluster for services. */
export const SERVICE_TIMES: FaultTimes = {
  holdUs: msToUs(1_000),
  brokerDownUs: msToUs(6_000),
  takeOverUs: msToUs(6_000),
}

export interface FaultSetting extends FaultTimes {
  /** The machines of all instances. */
  readonly instances: readonly string[]
  /** The names of all injection points of the fault-free baseline, each with and without its input topic. */
  readonly pointNames: readonly string[]
  readonly sessionMs: Millis
  readonly replicaLagMs: Millis
  readonly commitsByTimer: boolean
  /** The duration of a `refuse` or `delay` fault, if it differs from the default. */
  readonly outageMs: Millis | undefined
  readonly extraRetryUs?: Micros
}

interface Aim extends FaultSetting, Pick<AimedFault, 'leaderOf'> {
  readonly response?: AimedFault['response']
  readonly error?: AimedFault['error']
  readonly point: InjectionPoint
  readonly nth: number
  /** `nth` counts only the messages for this record or entity. */
  readonly input?: number
  readonly until?: InjectionPoint
  /** The fault is not repeated, because the scenario names its occurrence or has further steps. */
  readonly isOnce?: boolean
}

const isBefore = ({ point }: Aim): boolean => point.name.startsWith('before')
const isCall = ({ point }: Aim): boolean => point.protocol === 'http'

function atPoint({ point, nth, input, pointNames }: Aim, name = point.name): Occurrence {
  const except = pointNames.filter(other => other !== name && fitsPoint(other, name))
  return {
    on: { kind: 'injection-point', name, ...(except.length > 0 && { except }), ...(input && { input }) },
    nth,
    after: 0,
  }
}

const atRequest = (aim: Aim): Occurrence => atPoint(aim, aim.point.name.replace(/^after/, 'before'))

/** Triggers on the request, because the outcome of an HTTP call is decided when the call is made. */
function callError(aim: Aim, error: ActionOf<'http-error'>['error'], delayUs?: Micros): Chain {
  const action = { kind: 'http-error', target: SENDER, operation: 'call', error, once: true } as const
  return [{ when: atRequest(aim), action: { ...action, ...(delayUs && { delayUs }), durationUs: 0 } }]
}

function delay(aim: Aim, durationUs: Micros): Chain {
  if (isCall(aim)) return callError(aim, 'late', durationUs)
  if (aim.point.protocol === 'sqlite') return []
  return [{ when: atPoint(aim), action: { kind: 'delay-message', target: SENDER, durationUs } }]
}

/** Holds a message until the fault that it triggers has taken effect. An HTTP call has enough latency already. */
const forAMoment = (aim: Aim): Chain => (isCall(aim) ? [] : delay(aim, MOMENT_US))

function drop(aim: Aim): Chain {
  if (isCall(aim)) return callError(aim, isBefore(aim) ? 'reset-before' : 'reset-after')
  return [{ when: atPoint(aim), action: { kind: 'drop-message', target: SENDER } }]
}

/** Injects a fault while a message is held. It is timed relative to the hold, so it follows if the hold is moved. */
function whileHeld(aim: Aim, held: Chain, after: Micros, actionFor: (instance: Target) => FaultAction): Chain {
  if (held.length === 0) return [{ when: atPoint(aim), action: actionFor(SENDER) }]
  const when = { on: { kind: 'fault' }, nth: 1, after, since: 0 } as const
  return [...held, { when, action: actionFor({ role: 'struck', pick: 0 }) }]
}

export const killOf = (target: Target, durationUs = RESTART_US): FaultAction => ({
  kind: 'crash',
  machine: false,
  target,
  durationUs,
})

const brokerOf = ({ leaderOf }: Aim): Target => (leaderOf ? { role: 'leader', ...leaderOf, pick: 0 } : RECEIVER)

/** Followers fetch within a millisecond, so replication must be stalled for a new leader to lack an acks=1 write. */
const stallAtRequest = (aim: Aim, durationUs: Micros): Chain => [
  { when: atRequest(aim), action: { kind: 'stall-replication', target: RECEIVER, durationUs } },
]

/** @param point of a Produce request, whose name has the topic even if the request has only its id */
export const moveAwayFrom = (target: Target, point: string): FaultAction => ({
  kind: 'move-leader',
  target,
  scope: 'away',
  topic: point.split(' ')[2]!,
})

/** Injects the first group of actions at the point, and each further group at every second occurrence after it. */
function repeated(aim: Aim, groups: readonly (readonly FaultAction[])[]): Chain {
  const later = atPoint({ ...without(aim, ['input']), nth: 2 })
  return groups
    .slice(0, aim.isOnce ? 1 : undefined)
    .flatMap((actions, at) =>
      actions.map(action =>
        at === 0
          ? { when: atPoint(aim), action }
          : { when: { ...later, since: at * actions.length - 1 }, action, isRepetition: true },
      ),
    )
}

const CHAINS: Readonly<Record<ExperimentFault, (aim: Aim) => Chain>> = {
  kill(aim) {
    // A fetch response is not held, so that the process receives the records before it is killed.
    if (!isBefore(aim)) return whileHeld(aim, aim.point.kind === 'fetch' ? [] : forAMoment(aim), 0, killOf)
    // While the write is held, an auto-commit or code that does not await the write can commit the record's offset.
    const heldUs = aim.point.kind !== 'write' ? 0 : aim.commitsByTimer ? TIMER_HOLD_US : aim.holdUs
    return whileHeld(aim, isCall(aim) ? callError(aim, 'no-response') : delay(aim, heldUs + MOMENT_US), heldUs, killOf)
  },

  cut: drop,

  pause(aim) {
    const durationUs = msToUs(aim.sessionMs) + aim.takeOverUs
    // The timers of a paused process wait too, so its request arrives after the pause.
    return whileHeld(aim, forAMoment(aim), 0, target => ({ kind: 'pause', target, durationUs }))
  },

  deploy(aim) {
    const held = isCall(aim) && !isBefore(aim) ? [] : delay(aim, aim.holdUs)
    return whileHeld(aim, held, 0, target => ({ kind: 'deploy', target, gapUs: RESTART_US }))
  },

  crash(aim) {
    const crash = { when: atPoint(aim), action: killOf(brokerOf(aim), aim.brokerDownUs) }
    if (aim.leaderOf !== undefined) return [...forAMoment(aim), crash]
    if (aim.point.acks !== 1 || isBefore(aim)) return [...drop(aim), crash]
    return [...stallAtRequest(aim, aim.brokerDownUs), crash]
  },

  refuse(aim) {
    const { point, instances, outageMs = REFUSAL_MS } = aim
    // Kafka and HTTP errors are injected on the client side, in every instance, since any may get the record.
    const isOfClients = point.protocol === 'kafka' || point.protocol === 'http'
    const targets = isOfClients ? instances.map(host => ({ host })) : [point.protocol === 'sqlite' ? SENDER : RECEIVER]
    const refusals = targets.map(target => ({
      when: atPoint(aim),
      action: refusalOf(point, target, msToUs(outageMs), aim),
    }))
    return [...refusals, ...(refusesConnection(aim.error) ? drop(aim) : [])]
  },

  delay: aim => delay(aim, msToUs(aim.outageMs ?? DELAY_MS)),

  'stall-replication'(aim) {
    // Followers that lag for so long leave the ISR, and the request gets its response then.
    const durationUs = msToUs(Math.min(aim.point.timeoutMs ?? Infinity, 1.5 * aim.replicaLagMs)) + BEYOND_TIMEOUT_US
    return [{ when: atPoint(aim), action: { kind: 'stall-replication', target: brokerOf(aim), durationUs } }]
  },

  'move-leader'(aim) {
    if (aim.point.acks === 1 && !isBefore(aim) && aim.leaderOf === undefined) {
      // The first response may come from another broker than the stalled one, which then needs a moment longer.
      const when = { ...atPoint(aim), nth: 1, since: 0, after: RESPONSE_US }
      const action = moveAwayFrom({ role: 'struck', pick: 0 }, aim.point.name)
      return [...stallAtRequest(aim, STALL_FOR_MOVE_US), { when, action }]
    }
    const action: FaultAction = aim.leaderOf
      ? { kind: 'move-leader', target: { role: 'isr-follower', ...aim.leaderOf, pick: 0 }, scope: 'partition' }
      : { kind: 'move-leader', target: { role: 'other-broker', pick: 0 }, scope: 'all' }
    return [...(aim.leaderOf ? forAMoment(aim) : delay(aim, ELECTION_US)), { when: atPoint(aim), action }]
  },

  isolate(aim) {
    const longUs = msToUs(aim.outageMs ?? ISOLATION_MS) + (aim.extraRetryUs ?? 0)
    const cutOff = (durationUs: Micros): readonly FaultAction[] => [
      { kind: 'drop-message', target: SENDER },
      aim.point.protocol === 'kafka'
        ? { kind: 'partition', shape: 'one', direction: 'both', target: SENDER, durationUs }
        : { kind: 'clog', from: SENDER, to: RECEIVER, durationUs },
    ]
    const length = Math.min(ISOLATIONS.most, Math.ceil(ISOLATIONS.withinUs / longUs))
    const shares = [...Array<number>(length).fill(1), ...SHORTER_ISOLATIONS]
    return repeated(
      aim,
      shares.map(share => cutOff(Math.ceil(share * longUs))),
    )
  },

  // A client whose clock stays behind would never get a lease. So its clock steps back and returns, as in Jepsen's
  // strobe, at about the pace of its operations.
  'skew-clock'(aim) {
    const step = { target: SENDER, stepMs: -CLOCK_STEP_MS, durationUs: WRONG_CLOCK_US }
    const strobe = { ...step, kind: 'clock-strobe', periodUs: STROBE_US } as const
    if (aim.isOnce) return [{ when: atPoint(aim), action: strobe }]
    // Callers reach every instance of an API, so one of them has the lease already. While its clock is behind, it goes on
    // serving after another has taken over. Any of them may be the holder, so they take turns.
    if (aim.point.ofClient?.servesApi)
      return aim.instances.map((host, at) => ({
        when: { ...atPoint(aim), after: at * WRONG_CLOCK_US },
        action: { ...step, kind: 'clock-step', target: { host } },
      }))
    // Each clock has its own period, so that they differ. A lease from the future blocks all others, so that comes last.
    const strobes = aim.instances.map((host, at) => ({ ...strobe, target: { host }, periodUs: STROBE_US * (at + 1) }))
    const ahead = { ...step, kind: 'clock-step', stepMs: CLOCK_STEP_MS } as const
    return [
      ...strobes.map(action => ({ when: atPoint(aim), action })),
      { when: { ...atPoint(aim), after: WRONG_CLOCK_US }, action: ahead, isRepetition: true },
    ]
  },
}

/**
 * Ends the last fault of a chain when another client reaches a point. The message of that client is held, so that the
 * first client acts exactly there, and does not race with the following requests.
 */
function endedAt(point: InjectionPoint, chain: Chain, aim: Aim): Chain {
  const other = { ...without(aim, ['input']), point, nth: 1 }
  const { when, action } = chain.at(-1)!
  const ending: FaultAction =
    action.kind === 'delay-message'
      ? { ...action, endsWhenHealed: true, durationUs: action.durationUs + aim.takeOverUs }
      : action
  const during = { since: chain.length - 1, onOthers: true }
  return [
    ...chain.slice(0, -1),
    { when, action: ending, until: { ...atPoint(other), onOthers: true } },
    ...delay(other, aim.holdUs).map(hold => ({ ...hold, when: { ...hold.when, ...during } })),
  ]
}

export function chainOf({ fault, nth }: AimedFault, aim: Aim, scenario: Experiment): Chain {
  const chain = CHAINS[fault]({ ...aim, isOnce: nth !== undefined || scenario.length > 1 })
  return aim.until === undefined ? chain : endedAt(aim.until, chain, aim)
}
