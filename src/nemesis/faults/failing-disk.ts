/**
 * Disks that are full, fail to flush or are slow. Kafka stops the process when its only log directory fails
 * (LogDirFailureChannel), so an operator has to start it again once the disk works.
 */
import { count } from '../../base/schema.ts'
import { micros } from '../draw-fields.ts'
import type { DiskPort } from '../ports.ts'
import { targetSchema, type Target } from '../target.ts'
import { duration } from '../../base/text/words.ts'
import { defineFault, HARMLESS, ONE_CRASH } from './define-fault.ts'
import { type FaultOutcome, refuse, type InjectionContext } from './injection.ts'

const fields = { target: targetSchema, durationUs: count }

export const diskFull = defineFault('disk-full', fields, {
  family: 'disk',
  needs: ['disks'],
  summary: 'writes that need room fail; the process dies of it, and stays down until there is room',
  describe: (_, { target, lasting }) => `the disk of ${target} is full ${lasting}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.server(), durationUs: sources.outageUs() }),

  inject: (context, { target }) => failDisk(context, target, (disk, isFull) => disk.setFull(isFull)),
  cost: () => ONE_CRASH,
})

export const fsyncError = defineFault('fsync-error', fields, {
  family: 'disk',
  needs: ['disks'],
  summary: 'every fsync fails and makes nothing durable; the process dies of it',
  describe: (_, { target, lasting }) => `fsync fails on ${target} ${lasting}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.server(), durationUs: sources.outageUs() }),

  inject: (context, { target }) => failDisk(context, target, (disk, isFailing) => disk.setFailingSync(isFailing)),
  cost: () => ONE_CRASH,
})

const slowFields = { ...fields, extraUs: count }

export const diskSlow = defineFault('disk-slow', slowFields, {
  family: 'disk',
  needs: ['disks'],
  summary: 'every fsync takes longer',
  describe: ({ extraUs }, { target, lasting }) => `fsync on ${target} takes ${duration(extraUs)} longer ${lasting}`,

  schedule: 'general',
  weight: 1,
  draw: sources => ({ target: sources.server(), extraUs: micros(5, 500), durationUs: sources.outageUs() }),

  inject(context, { target, extraUs }) {
    const host = context.hostOf(target)
    const disk = context.world.disks(host)[0]!
    disk.slowSync(extraUs)
    return { hosts: [host], heal: () => disk.slowSync(0) }
  },
  cost: () => HARMLESS,
})

function failDisk(
  context: InjectionContext<'disks'>,
  at: Target,
  set: (disk: DiskPort, on: boolean) => void,
): FaultOutcome {
  const { world, survival } = context
  const host = context.runningHost(at)
  if (!world.hosts.includes(host)) refuse('a client keeps nothing on its disk')
  context.requireBudget([host])
  const mark = context.markUnclean(host)
  const disk = world.disks(host)[0]!
  set(disk, true)
  return {
    hosts: [host],
    heal: () => {
      set(disk, false)
      // The process has survived if it did not use the disk meanwhile.
      if (world.machine(host).isRunning) survival.stayedUp(host, mark)
      else context.revive(host)
    },
  }
}
