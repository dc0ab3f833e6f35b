/**
 * One message between an instance of a service and a broker or database is delayed or lost. A fault that waits for an
 * injection point hits the message of that point.
 */
import { isCount } from '../../base/value-checks.ts'
import { isTarget } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const COMMON = { family: 'network', schedule: 'apart', weight: 1, cost: () => HARMLESS } as const
const NEXT_MESSAGE = { operation: 'message', once: true } as const

export const delayMessage = defineFault(
  'delay-message',
  { target: isTarget, durationUs: isCount },
  {
    ...COMMON,
    needs: ['dependencies'],
    summary: 'the message of a service at an injection point is delayed, with what follows on its connection',
    describe: (_, { target, lasting }) => `that message of ${target} is held up ${lasting}`,
    draw: sources => ({ target: sources.server('any-client'), durationUs: sources.outageUs() }),

    inject(context, { target, durationUs }) {
      const host = context.hostOf(target)
      const heal = context.world.dependencies(host).inject({ ...NEXT_MESSAGE, error: 'delayed', delayUs: durationUs })
      return { hosts: [host], heal }
    },
  },
)

export const dropMessage = defineFault(
  'drop-message',
  { target: isTarget },
  {
    ...COMMON,
    needs: ['dependencies'],
    summary: 'the message of a service at an injection point is lost, and its connection is reset',
    describe: (_, { target }) => `that message of ${target} is lost, and its connection is reset`,
    draw: sources => ({ target: sources.server('any-client') }),

    inject(context, { target }) {
      const host = context.hostOf(target)
      context.world.dependencies(host).inject({ ...NEXT_MESSAGE, error: 'dropped' })
      return { hosts: [host] }
    },
  },
)
