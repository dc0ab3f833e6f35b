/**
 * A rolling change: every server in turn shuts down in a controlled way and comes back with another configuration. In a
 * rolling upgrade, it then also supports the metadata versions of a newer release. The next server follows when the
 * previous server is in sync again, or has had enough time. After all servers have restarted, the metadata version may
 * be raised. Other faults may fire meanwhile. When the fault phase ends, the remaining servers keep their
 * configuration.
 */
import fc from 'fast-check'
import { count } from '../../base/schema.ts'
import type { Micros } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { partOfServerConfigSchema } from '../../config/server-schema.ts'
import { micros } from '../draw-fields.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import type { InjectionContext } from './injection.ts'

/**
 * `metadataVersion`: the version after the last restart; 0: unchanged. `durationUs`: interval of the checks whether a
 * server is back.
 */
const fields = { target: targetSchema, server: partOfServerConfigSchema, metadataVersion: count, durationUs: count }

export const rollingRestart = defineFault('rolling-restart', fields, {
  family: 'rolling',
  needs: ['process', 'admin'],
  summary: 'every server in turn restarts with another configuration or release; then the metadata version is raised',
  describe: ({ server, metadataVersion }, { target }) => {
    const settings = Object.entries(server).map(([name, value]) => `${name} ${value}`)
    const configured = settings.length === 0 ? '' : ` with ${settings.join(', ')}`
    const raised = metadataVersion === 0 ? '' : `, then metadata.version is raised to ${metadataVersion}`
    return `a rolling restart begins at ${target} and goes through all servers${configured}${raised}`
  },

  schedule: 'apart',
  weight: 1,
  // `src/plan/scenarios/cluster/rolling.ts` draws the new configuration and release, which must fit the cluster.
  draw: sources => ({
    target: sources.server(),
    server: fc.constant({}),
    metadataVersion: fc.constant(0),
    durationUs: micros(20, 200),
  }),

  inject(context, { target, server, metadataVersion, durationUs }) {
    const first = context.hostOf(target)
    new RollingRestart(context, { first, server, metadataVersion, pauseUs: durationUs }).start()
    return { hosts: [first] }
  },
  cost: () => HARMLESS,
})

interface Change {
  readonly first: string
  readonly server: Partial<ServerConfig>
  readonly metadataVersion: number
  readonly pauseUs: Micros
}

/** How many pauses a server has to come back before the next one is restarted. */
const MAX_PAUSES = 10

class RollingRestart {
  private readonly context: InjectionContext<'admin'>
  private readonly change: Change
  private readonly order: readonly string[]
  private isComplete = true

  constructor(context: InjectionContext<'admin'>, change: Change) {
    const { hosts } = context.world
    const from = hosts.indexOf(change.first)
    this.context = context
    this.change = change
    this.order = [...hosts.slice(from), ...hosts.slice(0, from)]
  }

  start(): void {
    this.restart(0)
  }

  private restart(index: number): void {
    const { context, change } = this
    const { world } = context
    const host = this.order[index]
    if (context.isOver()) return
    if (host === undefined) return this.finish()
    if (!this.mayStop(host)) {
      // This server keeps its old configuration, so the metadata version must not be raised at the end.
      this.isComplete = false
      return world.schedule(change.pauseUs, () => this.restart(index + 1))
    }
    world.shutdownServer(host, () => {
      world.reconfigure(host, change.server)
      context.revive(host)
      this.awaitReturn(host, index, 0)
    })
  }

  private finish(): void {
    const { metadataVersion } = this.change
    if (this.isComplete && metadataVersion > 0) this.context.world.admin.updateMetadataVersion(metadataVersion)
  }

  private awaitReturn(host: string, index: number, pauses: number): void {
    const { world, view } = this.context
    const isBack =
      world.machine(host).isRunning &&
      (!view.brokers.includes(host) || view.isFullyInSync(host)) &&
      (!view.ensemble.hosts.includes(host) || view.ensemble.isServing(host))
    if (pauses > 0 && (isBack || pauses >= MAX_PAUSES)) this.restart(index + 1)
    else world.schedule(this.change.pauseUs, () => this.awaitReturn(host, index, pauses + 1))
  }

  private mayStop(host: string): boolean {
    const { context } = this
    if (context.stopProblem(host) !== undefined) return false
    // A broker that has not registered writes no broker epoch to its clean-shutdown file. Its next start then counts as
    // one after a crash (KIP-966).
    if (context.view.knowsBrokerEpoch(host)) return true
    if (!context.isAffordable([host])) return false
    context.markUnclean(host)
    return true
  }
}
