/** Everything to and from a host takes longer. */
import { count } from '../../base/schema.ts'
import { micros } from '../draw-fields.ts'
import { targetSchema } from '../target.ts'
import { duration } from '../../base/text/words.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const fields = { target: targetSchema, extraUs: count, durationUs: count }

export const slow = defineFault('slow', fields, {
  family: 'network',
  needs: ['network'],
  summary: 'messages to and from a host take longer',
  describe: ({ extraUs }, { target, lasting }) =>
    `messages to and from ${target} take ${duration(extraUs)} longer ${lasting}`,

  schedule: 'general',
  weight: 2,
  draw: sources => ({
    target: sources.server('any-client'),
    extraUs: micros(5, 300),
    durationUs: sources.outageUs(),
  }),

  inject(context, { target, extraUs }) {
    const { network } = context.world
    const host = context.hostOf(target)
    const others = context.othersThan(host)
    const delay = (us: number): void => {
      for (const other of others) {
        network.slow(host, other, us)
        network.slow(other, host, us)
      }
    }
    delay(extraUs)
    return { hosts: [host], heal: () => delay(0) }
  },
  cost: () => HARMLESS,
})
