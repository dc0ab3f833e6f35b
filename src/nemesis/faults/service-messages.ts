/**
 * One message between an instance of a service and a broker or database is delayed or lost. A fault that waits for an
 * injection point hits the message of that point.
 */
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { Future } from '../../base/task.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const COMMON = { family: 'network', schedule: 'apart', weight: 1, cost: () => HARMLESS } as const
const NEXT_MESSAGE = { operation: 'message', once: true } as const

const messageOf = (target: string, message = 'that message'): string => `${message} of ${target}`

export const delayMessage = defineFault(
  'delay-message',
  // `endsWhenHealed`: for a fault with `until`, which may end before its duration.
  { target: targetSchema, endsWhenHealed: z.optional(z.literal(true)), durationUs: count },
  {
    ...COMMON,
    needs: ['dependencies'],
    summary: 'the message of a service at an injection point is delayed, with what follows on its connection',
    describe: (_, { target, lasting, message }) => `${messageOf(target, message)} is held up ${lasting}`,
    draw: sources => ({ target: sources.server('any-client'), durationUs: sources.outageUs() }),

    inject(context, { target, endsWhenHealed, durationUs }) {
      const host = context.hostOf(target)
      const healed = endsWhenHealed && new Future<void>()
      const delay = { ...NEXT_MESSAGE, error: 'delayed', delayUs: durationUs, ...(healed && { healed }) } as const
      const withdraw = context.world.dependencies(host).inject(delay)
      const heal = (): void => {
        withdraw()
        healed?.complete()
      }
      return { hosts: [host], heal }
    },
  },
)

export const dropMessage = defineFault(
  'drop-message',
  { target: targetSchema },
  {
    ...COMMON,
    needs: ['dependencies'],
    summary: 'the message of a service at an injection point is lost, and its connection is reset',
    describe: (_, { target, message }) => `${messageOf(target, message)} is lost, and its connection is reset`,
    draw: sources => ({ target: sources.server('any-client') }),

    inject(context, { target }) {
      const host = context.hostOf(target)
      context.world.dependencies(host).inject({ ...NEXT_MESSAGE, error: 'dropped' })
      return { hosts: [host] }
    },
  },
)
