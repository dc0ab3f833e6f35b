/** One direction between two hosts is held up: messages arrive in order once the path is free again. */
import { count } from '../../base/schema.ts'
import { targetSchema } from '../target.ts'
import { duration } from '../../base/text/words.ts'
import { defineFault, HARMLESS, UNTIL_HEALED } from './define-fault.ts'
import { refuse } from './injection.ts'

const fields = { from: targetSchema, to: targetSchema, durationUs: count }

export const clog = defineFault('clog', fields, {
  family: 'partition',
  needs: ['network'],
  summary: 'messages from one host to another are held up, and arrive late but in order',
  describe: ({ from, to, durationUs }, { nameOf, affected = `${nameOf(from)} to ${nameOf(to)}` }) =>
    durationUs >= UNTIL_HEALED
      ? `messages from ${affected} are held up until this is healed`
      : `messages from ${affected} are delayed by ${duration(durationUs)}`,

  schedule: 'general',
  weight: 2,
  draw: sources => ({
    from: sources.server(),
    to: sources.server('active-controller'),
    durationUs: sources.outageUs(),
  }),

  inject(context, action) {
    const { network } = context.world
    const from = context.find(action.from)
    const to = context.find(action.to)
    if (from === undefined || to === undefined || from === to) return refuse('no such path now')
    network.block(from, to)
    return { hosts: [from, to], name: `${from} to ${to}`, heal: () => network.unblock(from, to) }
  },
  cost: () => HARMLESS,
})
