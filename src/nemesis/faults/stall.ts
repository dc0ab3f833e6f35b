/**
 * One thread is paused between two of its steps, while the other threads of its process go on. The fault holds the
 * next thread that reaches the pause point until the fault ends. With `eachUs` it holds every thread that does, each
 * for that long. Other faults can wait until a thread is held: the event is `thread-stalled`. A stall that
 * waits for `point-reached` holds the very thread that has reached the point.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { duration } from '../../base/text/words.ts'
import { pointsThatNeed, STALL_POINT_NAMES, STALL_POINTS } from '../../simulator/api/pause-points.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const fields = {
  target: targetSchema,
  point: z.literal(STALL_POINT_NAMES),
  eachUs: z.optional(count),
  durationUs: count,
}

export const stall = defineFault('stall', fields, {
  family: 'crash',
  needs: ['threads'],
  summary: 'one thread is paused between two steps, while the rest of its process goes on',
  describe: ({ point, eachUs, durationUs }, { target, lasting }) =>
    eachUs === undefined || eachUs >= durationUs
      ? `${eachUs === undefined ? 'a' : 'every'} thread of ${target} stalls ${lasting} ${STALL_POINTS[point]}`
      : `${lasting}, every thread of ${target} stalls for ${duration(eachUs)} ${STALL_POINTS[point]}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({
    target: sources.broker(),
    point: fc.constantFrom(...pointsThatNeed('always')),
    durationUs: sources.outageUs(),
  }),

  // The host may be down: the stall then waits for the next process.
  inject(context, { target, point, eachUs }) {
    const host = context.hostOf(target)
    return { hosts: [host], heal: context.world.threads(host).stall(point, eachUs) }
  },
  cost: () => HARMLESS,
})
