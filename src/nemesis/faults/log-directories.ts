/**
 * Faults of one log directory of a broker that has several (KIP-858). A directory that fails or is full stays offline
 * until the broker starts again, so these faults end with a restart. The first directory is spared: the metadata log
 * is there, and the process dies without it, as in failing-disk.ts.
 */
import { count } from '../../base/schema.ts'
import { pick } from '../draw-fields.ts'
import type { DiskPort, ProcessPort } from '../ports.ts'
import { targetSchema, partitionOf, type Target } from '../target.ts'
import { defineFault, ONE_CRASH, ONE_LOSS } from './define-fault.ts'
import { type FaultOutcome, refuse, type InjectionContext } from './injection.ts'

const fields = { target: targetSchema, pick: count, durationUs: count }

export const logDirError = defineFault('log-dir-error', fields, {
  family: 'disk',
  needs: ['process', 'disks'],
  summary: 'one of several log directories of a broker fails (KIP-858), and its replicas are offline until a restart',
  describe: (_, { target, affected = `a log directory of ${target}`, lasting }) => `${affected} fails ${lasting}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), pick, durationUs: sources.outageUs() }),

  inject: (context, action) => failLogDir(context, action, (disk, isFailing) => disk.setFailing(isFailing)),
  cost: () => ONE_CRASH,
})

export const logDirFull = defineFault('log-dir-full', fields, {
  family: 'disk',
  needs: ['process', 'disks'],
  summary: 'one of several log directories of a broker is full, and goes offline',
  describe: (_, { target, affected = `a log directory of ${target}`, lasting }) => `${affected} is full ${lasting}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), pick, durationUs: sources.outageUs() }),

  inject: (context, action) => failLogDir(context, action, (disk, isFull) => disk.setFull(isFull)),
  cost: () => ONE_CRASH,
})

export const replaceLogDir = defineFault('replace-log-dir', fields, {
  family: 'disk',
  needs: ['process', 'disks'],
  summary: 'a broker comes back with one of several log directories empty',
  describe: (_, { target, affected = `a log directory of ${target}`, lasting }) =>
    `${affected} is replaced by an empty one, and the broker is down ${lasting}`,

  schedule: 'apart',
  weight: 1,
  draw: sources => ({ target: sources.broker(), pick, durationUs: sources.outageUs() }),

  inject(context, action) {
    const { host, machine, slot } = findLogDir(context, action)
    context.requireBudget([host])
    context.survival.replaced(host)
    machine.crashProcess()
    machine.replaceDisk(slot)
    return { hosts: [host], ...namesOf(host, slot), heal: () => context.revive(host) }
  },
  cost: () => ONE_LOSS,
})

interface LogDirAction {
  readonly target: Target
  readonly pick: number
}

function failLogDir(
  context: InjectionContext<'process' | 'disks'>,
  action: LogDirAction,
  set: (disk: DiskPort, isOn: boolean) => void,
): FaultOutcome {
  const { host, machine, slot } = findLogDir(context, action)
  context.requireBudget([host])
  // Nothing is lost, but the next start of the broker counts as one after a crash.
  const restarting = context.survival.markUntilRestart(host)
  set(context.world.disks(host)[slot]!, true)
  return {
    hosts: [host],
    ...namesOf(host, slot),
    heal: () => {
      set(context.world.disks(host)[slot]!, false)
      restarting()
      if (!machine.isRunning) return context.revive(host)
      if (machine.isPaused) machine.resume()
      context.world.shutdownServer(host, () => context.revive(host))
    },
  }
}

interface LogDir {
  readonly host: string
  readonly machine: ProcessPort
  readonly slot: number
}

/**
 * The log directory that holds the target's partition. If that is the first directory, or the broker has no such
 * replica: any directory but the first.
 */
function findLogDir(context: InjectionContext<'process' | 'disks'>, { target, pick: chosen }: LogDirAction): LogDir {
  const host = context.runningHost(target)
  const machine = context.world.process(host)
  const disks = context.world.disks(host)
  if (disks.length < 2) refuse('it has no second log directory')
  const { topic, partition } = partitionOf(target, context.view)
  const own = slotOf(disks, topic, partition)
  return { host, machine, slot: own > 0 ? own : 1 + (chosen % (disks.length - 1)) }
}

/** Which log directory has the replica; -1: none. */
export function slotOf(disks: readonly DiskPort[], topic: string, partition: number): number {
  return disks.findIndex(disk => disk.files().some(path => path.includes(`/${topic}-${partition}/`)))
}

const namesOf = (host: string, slot: number): Pick<FaultOutcome, 'name' | 'recordedName'> => ({
  name: `log directory ${slot + 1} of ${host}`,
  recordedName: `${host}, log directory ${slot + 1}`,
})
