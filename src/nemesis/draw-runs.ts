/**
 * Runs: faults that belong together, as in the post-mortems of replicated systems. A run is a chain of situations
 * around one partition, around the metadata quorum or around a coordinator. Most faults wait for an event after the
 * previous fault, which that fault has often caused. So a run reaches states in which independent faults hardly ever
 * meet. In half of the runs, faults that aim at one of several followers all choose the same one, as long as the choice
 * is between the same hosts. In the other half each fault chooses for itself.
 */
import fc, { type Arbitrary } from 'fast-check'
import { type Micros, US_PER_MS } from '../base/time.ts'
import { type AttackPattern, PARTITION_PATTERNS, QUORUM_PATTERNS } from './attack-patterns.ts'
import { COORDINATOR_SITUATIONS } from './coordinator-situations.ts'
import { type FaultDraft, drawAction, type FaultBounds, focusOf } from './draw-action.ts'
import { type Focus, micros, pick } from './draw-fields.ts'
import { type FaultAction, retarget } from './fault.ts'
import { laterThan, mayHappen, onMoment } from './moments.ts'
import { FaultChoices, type Situation, type SituationStep } from './situation.ts'
import { PARTITION_SITUATIONS, QUORUM_SITUATIONS } from './situations.ts'
import type { Trigger } from './trigger.ts'

/** The part of a run that is drawn before its faults. */
interface Outline {
  readonly focus: Focus
  readonly begin: Micros
  readonly length: number
  readonly isQuorum: boolean
  /** The partition with the state of a coordinator, if the run is around one. */
  readonly coordinator: Focus | undefined
  readonly startsByClock: boolean
  readonly hasPattern: boolean
  /** The `pick` of all faults, which chooses one of several hosts; undefined: each fault has its own. */
  readonly pick: number | undefined
}

/** In the result, `since` of a trigger is the index of a fault within this run; draw-faults.ts turns it into an id. */
export function drawRun(bounds: FaultBounds): Arbitrary<FaultDraft[]> {
  return outlineOf(bounds).chain(outline => {
    const situations = possibleSituations(bounds, outline)
    if (situations.length === 0) return oneFault(bounds, outline)
    const pattern = outline.hasPattern ? drawPattern(bounds, outline) : undefined
    const drafts = pattern ?? new SituationChain(bounds, outline, situations).from(0, 'first')
    return drafts.map(drawn => drawn.map(draft => ({ ...draft, action: pickingAlike(draft.action, outline.pick) })))
  })
}

function outlineOf({ coordinators, chaosUs, runs, voters, ...bounds }: FaultBounds): Arbitrary<Outline> {
  const states = [...coordinators.transactions, ...coordinators.groups]
  const never = fc.constant(false)
  return fc.record({
    focus: focusOf(bounds),
    begin: micros(0, (chaosUs * 0.4) / US_PER_MS),
    length: fc.integer({ min: runs.shortest, max: runs.longest }),
    isQuorum: voters > 1 ? fc.integer({ min: 0, max: 2 }).map(n => n === 0) : never,
    coordinator: states.length === 0 ? fc.constant(undefined) : half(fc.constantFrom(...states)),
    startsByClock: fc.boolean(),
    hasPattern: runs.hasPatterns === true ? fc.boolean() : never,
    pick: half(pick),
  })
}

/** Undefined in half of all runs. */
const half = <T>(arbitrary: Arbitrary<T>): Arbitrary<T | undefined> => fc.option(arbitrary, { nil: undefined, freq: 2 })

function pickingAlike(action: FaultAction, chosen: number | undefined): FaultAction {
  if (chosen === undefined) return action
  return retarget(action, target => ('host' in target ? target : { ...target, pick: chosen }))
}

/**
 * Draws one of the step's faults; undefined if none of their kinds is allowed. `state`: the partition with the state of
 * the coordinator, if the run is around one.
 */
function actionOf(
  { choices }: SituationStep,
  bounds: FaultBounds,
  focus: Focus,
  state = focus,
): Arbitrary<FaultAction> | undefined {
  const allowed = choices(new FaultChoices(bounds, focus, state)).filter(([kind]) => bounds.kinds.includes(kind))
  return allowed.length === 0 ? undefined : fc.oneof(...allowed.map(([, action]) => action))
}

interface Possible {
  readonly situation: Situation
  readonly action: Arbitrary<FaultAction>
}

function possibleSituations(bounds: FaultBounds, { focus, isQuorum, coordinator }: Outline): readonly Possible[] {
  const around = isQuorum ? QUORUM_SITUATIONS : PARTITION_SITUATIONS
  const situations = coordinator === undefined ? around : COORDINATOR_SITUATIONS
  return situations.flatMap(situation => {
    const action = actionOf(situation, bounds, focus, coordinator)
    const moments = situation.moments.filter(moment => mayHappen(moment, bounds.coordinators))
    return action === undefined || moments.length === 0 ? [] : [{ situation: { ...situation, moments }, action }]
  })
}

/**
 * A run of one fault, if no situation has a fault of an allowed kind: for example if only faults of clocks are allowed,
 * or only faults of disks in a run around the quorum.
 */
function oneFault(bounds: FaultBounds, { focus, begin }: Outline): Arbitrary<FaultDraft[]> {
  const action = fc.constantFrom(...bounds.kinds).chain(kind => drawAction(kind, bounds, focus))
  return action.map(drawn => [{ when: { at: begin }, action: drawn }])
}

/** What the previous situation did (`first`: there was none), in the order of `Situation.weight`. */
const CONTEXTS = ['first', 'cut', 'stop'] as const
type Context = (typeof CONTEXTS)[number]

class SituationChain {
  private readonly bounds: FaultBounds
  private readonly outline: Outline
  private readonly possible: readonly Possible[]
  private readonly longestGapMs: number

  constructor(bounds: FaultBounds, outline: Outline, possible: readonly Possible[]) {
    this.bounds = bounds
    this.outline = outline
    this.possible = possible
    this.longestGapMs = Math.floor((bounds.maxOutageUs * 0.75) / US_PER_MS)
  }

  from(index: number, after: Context): Arbitrary<FaultDraft[]> {
    if (index === this.outline.length) return fc.constant([])
    const weights = this.possible.map(candidate => ({
      weight: candidate.situation.weight[CONTEXTS.indexOf(after)]!,
      arbitrary: fc.constant(candidate),
    }))
    return fc
      .oneof(...weights)
      .chain(({ situation, action }) =>
        fc
          .record({ when: this.when(situation, index, after), action })
          .map(draft => ({ draft, context: situation.isStop === true ? ('stop' as const) : ('cut' as const) })),
      )
      .chain(({ draft, context }) => this.from(index + 1, context).map(rest => [draft, ...rest]))
  }

  private when(
    { moments, momentsAfterStop = moments, isAtOnce }: Situation,
    index: number,
    after: Context,
  ): Arbitrary<Trigger> {
    const { bounds, longestGapMs } = this
    const { focus, coordinator, begin, startsByClock } = this.outline
    const around = { focus, coordinator, isAtOnce }
    if (index === 0) {
      const withinMs = Math.floor((bounds.chaosUs * 0.3) / US_PER_MS)
      return startsByClock ? fc.constant({ at: begin }) : onMoment({ ...around, moments, withinMs })
    }
    const since = index - 1
    const likely = after === 'stop' ? momentsAfterStop : moments
    return fc.oneof(
      { weight: 5, arbitrary: onMoment({ ...around, moments: likely, withinMs: longestGapMs, since }) },
      { weight: 2, arbitrary: laterThan(since, longestGapMs) },
      { weight: 1, arbitrary: micros(0, longestGapMs).map(gap => ({ at: begin + gap })) },
    )
  }
}

/** Each step of an attack pattern is kept with a probability of 9 in 10. If fewer than two are left, all are kept. */
const KEPT = 9
/** No pattern has more steps than this. */
const MAX_STEPS = 8

/** Undefined for a run around a coordinator, and when too few of the kinds that patterns need are allowed. */
function drawPattern(bounds: FaultBounds, outline: Outline): Arbitrary<FaultDraft[]> | undefined {
  const { focus, isQuorum, coordinator } = outline
  if (coordinator !== undefined) return undefined
  const possible = (isQuorum ? QUORUM_PATTERNS : PARTITION_PATTERNS).flatMap(({ weight, steps }: AttackPattern) => {
    const drawn = steps.flatMap(step => {
      const action = actionOf(step, bounds, focus)
      return action === undefined ? [] : [{ step, action }]
    })
    return drawn.length < 2 ? [] : [{ weight, arbitrary: fc.constant(drawn) }]
  })
  if (possible.length === 0) return undefined
  const dice = fc.array(fc.integer({ min: 0, max: 9 }), { minLength: MAX_STEPS, maxLength: MAX_STEPS })
  const withinMs = Math.floor(bounds.maxOutageUs / US_PER_MS)
  return fc.tuple(fc.oneof(...possible), dice).chain(([drawn, rolls]) => {
    const some = drawn.filter((_, index) => rolls[index]! < KEPT)
    const kept = some.length < 2 ? drawn : some
    return fc.tuple(
      ...kept.map(({ step: { moments, isAtOnce }, action }, index) => {
        const first = fc.oneof(fc.constant<Trigger>({ at: outline.begin }), onMoment({ moments, focus, withinMs }))
        const next = onMoment({ moments, focus, withinMs, since: index - 1, isAtOnce })
        return fc.record({ when: index === 0 ? first : next, action })
      }),
    )
  })
}
