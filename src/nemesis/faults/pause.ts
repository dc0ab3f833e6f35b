/** A process is paused, as in a long garbage collection, and goes on with the state that it had. */
import { count } from '../../base/schema.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const fields = { target: targetSchema, durationUs: count }

export const pause = defineFault('pause', fields, {
  family: 'crash',
  needs: ['process'],
  summary: 'a process is paused, as in a long garbage collection, and goes on with stale state',
  describe: (_, { target, lasting }) => `${target} is paused ${lasting}`,

  schedule: 'general',
  weight: 3,
  draw: sources => ({ target: sources.server('any-client'), durationUs: sources.outageUs() }),

  inject(context, { target }) {
    const host = context.runningHost(target)
    const machine = context.world.process(host)
    machine.pause()
    return { hosts: [host], heal: () => (machine.isPaused ? machine.resume() : undefined) }
  },
  cost: () => HARMLESS,
})
