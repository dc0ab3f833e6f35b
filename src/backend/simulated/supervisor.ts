/**
 * Restarts a server that has exited by itself, as systemd or Kubernetes would. In ZooKeeper mode, a broker exits if the
 * znode of its previous session still exists. A server that has stopped on a disk error stays down until that fault
 * ends. One that has crashed on a bug stays down, and the crash is reported.
 */
import type { Micros } from '../../base/time.ts'
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'
import type { Simulation } from '../../simulator/kernel/simulation.ts'

interface Supervised {
  readonly simulation: Simulation
  readonly hosts: readonly string[]
  /** True if a fault has asked for the shutdown, and decides when the server starts again. */
  isShuttingDown(host: string): boolean
  startServer(host: string): void
}

export class Supervisor implements Observer {
  private readonly world: Supervised
  private readonly delayUs: Micros
  /** The exits after which nothing has started the server yet. */
  private readonly exits = new Map<string, Observation>()

  constructor(world: Supervised, delayUs: Micros) {
    this.world = world
    this.delayUs = delayUs
  }

  wants(kind: ObservationKind): boolean {
    return kind === 'process-started' || kind === 'process-stopped'
  }

  observe(event: Observation, node: string): void {
    const { world, exits } = this
    if (event.kind === 'process-started') exits.delete(node)
    if (event.kind !== 'process-stopped' || event.how !== 'halt' || event.reason.startsWith('DiskError')) return
    const { simulation } = world
    const isBug = simulation.crashes.some(crash => crash.node === node && crash.time === simulation.now)
    if (isBug || !world.hosts.includes(node) || world.isShuttingDown(node)) return
    exits.set(node, event)
    simulation.schedule(this.delayUs, () => {
      if (exits.get(node) === event) world.startServer(node)
    })
  }
}
