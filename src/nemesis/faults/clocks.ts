/** Wall clocks that step, step back and forth, or run at the wrong speed. */
import fc from 'fast-check'
import { count, numberWithin, wholeWithin } from '../../base/schema.ts'
import { US_PER_MS } from '../../base/time.ts'
import { micros } from '../draw-fields.ts'
import { targetSchema } from '../target.ts'
import { duration } from '../../base/text/words.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const TEN_MINUTES_MS = 600_000
const stepMs = fc.integer({ min: -TEN_MINUTES_MS, max: TEN_MINUTES_MS })

/** A hundred years, so that a clock may fall back to 1970. */
const MAX_STEP_MS = 3_155_760_000_000

const describeStep = (ms: number): string => `${duration(Math.abs(ms) * US_PER_MS)} ${ms < 0 ? 'back' : 'forward'}`

const stepFields = { target: targetSchema, stepMs: numberWithin(-MAX_STEP_MS, MAX_STEP_MS), durationUs: count }

export const clockStep = defineFault('clock-step', stepFields, {
  family: 'clock',
  needs: ['clock'],
  summary: 'the wall clock of a host steps forward or back',
  describe: (action, { target, lasting }) => `wall clock of ${target} steps ${describeStep(action.stepMs)} ${lasting}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.server('any-client'), stepMs, durationUs: sources.outageUs() }),

  inject(context, action) {
    const host = context.hostOf(action.target)
    const clock = context.world.clock(host)
    clock.step(action.stepMs)
    return { hosts: [host], heal: () => clock.step(-action.stepMs) }
  },
  cost: () => HARMLESS,
})

/** From a tenth of the right speed to ten times as fast. */
const driftSchema = wholeWithin(-900_000, 9_000_000)

const driftFields = { target: targetSchema, driftPpm: driftSchema, durationUs: count }

/** A clock that has run fast or slow keeps the difference when it runs at the right speed again. */
export const clockDrift = defineFault('clock-drift', driftFields, {
  family: 'clock',
  needs: ['clock'],
  summary: 'the clocks of a host run fast or slow',
  describe: ({ driftPpm }, { target, lasting }) =>
    `clocks of ${target} run ${Math.abs(driftPpm)} ppm too ${driftPpm < 0 ? 'slow' : 'fast'} ${lasting}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({
    target: sources.server('any-client'),
    driftPpm: fc.integer({ min: -50_000, max: 50_000 }),
    durationUs: sources.outageUs(),
  }),

  inject(context, { target, driftPpm }) {
    const host = context.hostOf(target)
    const clock = context.world.clock(host)
    clock.setDriftPpm(driftPpm)
    return { hosts: [host], heal: () => clock.setDriftPpm(0) }
  },
  cost: () => HARMLESS,
})

const strobeFields = { ...stepFields, periodUs: wholeWithin(1) }

export const clockStrobe = defineFault('clock-strobe', strobeFields, {
  family: 'clock',
  needs: ['clock'],
  summary: 'the wall clock of a host steps back and forth',
  describe: (action, { target, lasting }) => {
    const period = duration(action.periodUs)
    return `wall clock of ${target} steps ${describeStep(action.stepMs)} and returns, every ${period} ${lasting}`
  },

  schedule: 'general',
  weight: 1,
  draw: sources => ({
    target: sources.server('any-client'),
    stepMs,
    periodUs: micros(5, 200),
    durationUs: sources.outageUs(),
  }),

  inject(context, action) {
    const { world } = context
    const host = context.hostOf(action.target)
    const clock = world.clock(host)
    let isOver = false
    let isAway = false
    const toggle = (): void => {
      if (isOver) return
      clock.step(isAway ? -action.stepMs : action.stepMs)
      isAway = !isAway
      world.schedule(action.periodUs, toggle)
    }
    toggle()
    return {
      hosts: [host],
      heal: () => {
        isOver = true
        if (isAway) clock.step(-action.stepMs)
      },
    }
  },
  cost: () => HARMLESS,
})
