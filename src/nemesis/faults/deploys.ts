/**
 * What an orchestrator does to the instances of a user's service: it replaces one, adds one, or removes one. Plans
 * build rolling deploys from these steps (src/plan/service/deploy-chains.ts), so shrinking can keep a single one.
 */
import { count } from '../../base/schema.ts'
import { duration } from '../../base/text/words.ts'
import type { InstancesPort } from '../ports.ts'
import { targetSchema, type Target } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { type InjectionContext, refuse } from './injection.ts'

const COMMON = { family: 'deploy', schedule: 'apart', weight: 1, cost: () => HARMLESS } as const
const NO_SERVICE = 'no instance of a service'

/** `gapUs`: from the end of the process to the start of its successor, which finds the same files. */
export const deploy = defineFault(
  'deploy',
  { target: targetSchema, gapUs: count },
  {
    ...COMMON,
    needs: ['process'],
    summary: 'an instance of a service gets SIGTERM, and SIGKILL after its grace period; then a successor starts',
    describe: ({ gapUs }, { target }) =>
      `${target} gets SIGTERM in a deploy, and its successor starts ${duration(gapUs)} after its end`,
    draw: sources => ({ target: sources.server('any-client'), gapUs: sources.outageUs() }),

    inject(context, { target, gapUs }) {
      const { host, instances } = stoppable(context, target)
      instances.terminate(host, () => context.world.schedule(gapUs, () => context.revive(host)))
      return { hosts: [host] }
    },
  },
)

/** `target`: a spare machine of the plan. */
export const scaleUp = defineFault(
  'scale-up',
  { target: targetSchema },
  {
    ...COMMON,
    needs: ['process'],
    summary: 'one more instance of a service starts, on a new machine; also the first step of a deploy with surge',
    describe: (_, { target }) => `${target} starts as one more instance`,
    draw: sources => ({ target: sources.server('any-client') }),

    inject(context, { target }) {
      const host = context.hostOf(target)
      const instances = context.world.instances ?? refuse(NO_SERVICE)
      if (!instances.isSpare(host) || context.world.machine(host).isRunning) refuse('no spare machine')
      instances.setSpare(host, false)
      context.revive(host)
      return { hosts: [host] }
    },
  },
)

export const scaleDown = defineFault(
  'scale-down',
  { target: targetSchema },
  {
    ...COMMON,
    needs: ['process', 'disks'],
    summary: 'an instance of a service gets SIGTERM, and SIGKILL after its grace period; the others take over',
    describe: (_, { target }) => `${target} gets SIGTERM, and leaves its work to the other instances`,
    draw: sources => ({ target: sources.server('any-client') }),

    inject(context, { target }) {
      const { host, instances } = stoppable(context, target)
      if (!instances.hasPeer(host)) refuse('the last instance of its program')
      let awaited = 2
      // Files are a volume, which may hold work such as an outbox. Its instance returns once it has ended and the
      // faults are over.
      const bringBack = (): void => {
        if (--awaited > 0 || context.world.disks(host).every(disk => disk.files().length === 0)) return
        instances.setSpare(host, false)
        context.revive(host)
      }
      instances.setSpare(host, true)
      instances.terminate(host, bringBack)
      return { hosts: [host], heal: bringBack }
    },
  },
)

function stoppable(context: InjectionContext<'process'>, target: Target): { host: string; instances: InstancesPort } {
  const host = context.runningHost(target)
  const instances = context.world.instances ?? refuse(NO_SERVICE)
  if (!instances.canTerminate(host)) refuse(`${NO_SERVICE}, or one that has got SIGTERM`)
  return { host, instances }
}
