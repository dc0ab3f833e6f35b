/**
 * One write to an index fails after its batch is in the log, with an error that leaves the log directory online
 * (src/kafka/storage/index-failure.ts). The fault waits for the next such write to the target's partition, or to any
 * partition if the target is a host. Kafka does not repair the replica, so an operator restarts the broker at the end:
 * only the start after a kill rebuilds the indexes. If no such write has come, the fault has no effect.
 *
 * No generated plan has this fault: in Kafka, an index with room fails only with an IOException or for lack of memory.
 * It is kept for stored plans and tokens.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count } from '../../base/schema.ts'
import { INDEX_NAMES, type IndexName } from '../../simulator/api/disk.ts'
import { targetSchema, partitionOf } from '../target.ts'
import { defineFault, ONE_CRASH } from './define-fault.ts'
import { refuse, type InjectionContext } from './injection.ts'

const SUFFIXES: Readonly<Record<IndexName, string>> = { offset: '.index', time: '.timeindex', transaction: '.txnindex' }

const fields = { target: targetSchema, index: z.literal(INDEX_NAMES), endsWithKill: z.boolean(), durationUs: count }

export const indexWriteError = defineFault('index-write-error', fields, {
  family: 'disk',
  needs: ['process', 'disks'],
  summary: 'one write to an index fails after its batch is in the log; the broker goes on until it is restarted',
  describe: ({ index, endsWithKill }, { target, lasting }) =>
    `${lasting}, ${target} is set to fail one write to ${index === 'offset' ? 'an' : 'a'} ${index} index; ` +
    `if it does, it is then ${endsWithKill ? 'killed' : 'shut down'} and restarts`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({
    target: sources.broker(),
    index: fc.constantFrom(...INDEX_NAMES),
    endsWithKill: fc.boolean(),
    durationUs: sources.outageUs(),
  }),

  inject(context, { target, index, endsWithKill }) {
    const host = context.hostOf(target)
    if (!context.view.brokers.includes(host)) refuse('only brokers have such indexes')
    const { topic, partition } = partitionOf(target, context.view)
    const folder = topic === '' ? '/' : `/${topic}-${partition}/`
    /** Set when the write has failed. */
    let restarting: (() => void) | undefined
    const fails = (path: string): boolean => {
      if (restarting !== undefined || !path.includes(folder) || !path.endsWith(SUFFIXES[index])) return false
      if (!context.isAffordable([host])) return false
      restarting = context.survival.markUntilRestart(host)
      return true
    }
    const ends = context.world.disks(host).map(disk => disk.failWrites(fails))
    return {
      hosts: [host],
      heal: () => {
        for (const end of ends) end()
        if (restarting === undefined) return
        restarting()
        restartBroker(context, host, endsWithKill)
      },
    }
  },
  cost: () => ONE_CRASH,
})

function restartBroker({ world, revive }: InjectionContext<'process'>, host: string, isKilled: boolean): void {
  const machine = world.process(host)
  if (!machine.isRunning) return revive(host)
  if (machine.isPaused) machine.resume()
  if (!isKilled) return world.shutdownServer(host, () => revive(host))
  machine.crashProcess()
  world.schedule(1_000, () => revive(host))
}
