/** A server is shut down in a controlled way and started again. */
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS, ONE_LOSS } from './define-fault.ts'

/** `emptiesDisk`: as for a pod with ephemeral storage. No seed generates it. */
const fields = { target: targetSchema, emptiesDisk: z.optional(z.literal(true)), durationUs: count }

export const restart = defineFault('restart', fields, {
  family: 'crash',
  needs: ['process'],
  summary: 'controlled shutdown and start',
  describe: ({ emptiesDisk }, { target, restart }) =>
    `${target} shuts down in a controlled way${emptiesDisk ? ', loses its ephemeral disk' : ''} ${restart}`,

  schedule: 'general',
  weight: 3,
  draw: sources => ({ target: sources.broker(), durationUs: sources.outageUs() }),

  inject(context, { target, emptiesDisk }) {
    const host = context.runningHost(target)
    // A broker that has not registered writes no broker epoch to its clean-shutdown file. Its next start then counts as
    // one after a crash (KIP-966).
    if (!context.view.knowsBrokerEpoch(host)) {
      context.requireBudget([host])
      context.markUnclean(host)
    }
    let isStopped = false
    let isOver = false
    // The shutdown may take longer than the fault lasts: start after both.
    const start = (): void => {
      if (isStopped && isOver) context.revive(host)
    }
    context.world.shutdownServer(host, () => {
      isStopped = true
      if (emptiesDisk) context.world.process(host).replaceDisk()
      start()
    })
    return {
      hosts: [host],
      heal: () => {
        isOver = true
        start()
      },
    }
  },
  cost: ({ emptiesDisk }) => (emptiesDisk ? ONE_LOSS : HARMLESS),
})
