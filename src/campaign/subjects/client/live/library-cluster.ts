/** A run of `trial client` in progress: its real processes, and the gates at which their messages pass or are held. */
import { setImmediate } from 'node:timers/promises'
import type { InjectionPoint } from '../../../../config/injection-point.ts'
import type { Observation, ObservationKind, Observer } from '../../../../simulator/api/observation.ts'
import type { Json } from '../../../../history/operation.ts'
import type { Program } from '../../../../service/definition/programs.ts'
import { KafkaFrames } from '../../../../trial/process/traffic/kafka-frames.ts'
import type { InterceptedMessage } from '../../../../trial/process/live-cluster.ts'
import { LiveSimulation } from '../../../../trial/process/live-simulation.ts'
import type { ServiceMessage } from '../../../../service/hosting/injection/service-message.ts'
import type { CallGate, Hold, LiveSession, Wire, WireGate } from '../../../../service/hosting/process/contract.ts'
import { ApiMessages } from './api-messages.ts'
import type { LibraryReports } from '../reported.ts'
import type { LibraryState } from '../library-state.ts'

interface Instance {
  readonly program: string
  readonly isRunning: boolean
}

export interface LibraryPoint extends InjectionPoint {
  /** The program whose message it is. */
  readonly role: string
}

/**
 * A consumer prints its records before it commits them, but Node may read the socket before the pipe, and a kill in
 * between would drop the lines. All that was written before this call has been read after one whole turn of the loop.
 */
async function afterOutput(): Promise<void> {
  await setImmediate()
  await setImmediate()
}

export class LibraryCluster extends LiveSimulation<LibraryState> implements LiveSession, Observer {
  readonly instances = new Map<string, Instance>()
  /** By name, in the order in which they first came. */
  readonly points = new Map<string, LibraryPoint>()
  /** The hosts of the processes that have ended by themselves, in that order, each with its reason. */
  readonly ends: { readonly host: string; readonly reason: string }[] = []
  /** Called at each injection point. */
  aim: (message: InterceptedMessage) => Hold = () => undefined
  /** Called for each Fetch request, which is no injection point. */
  beforeFetch: (broker: string | undefined) => Hold = () => undefined
  /** By host and broker. */
  private readonly connections = new Map<string, number>()

  constructor(programs: readonly Program[]) {
    super()
    for (const { name, hosts } of programs)
      for (const host of hosts) this.instances.set(host, { program: name, isRunning: false })
  }

  get reported(): LibraryReports {
    return this.trial.runState.reports
  }

  wants(kind: ObservationKind): boolean {
    return kind === 'process-started' || kind === 'process-stopped'
  }

  observe(event: Observation, host: string): void {
    const { program } = this.instances.get(host) ?? {}
    if (program === undefined) return
    this.instances.set(host, { program, isRunning: event.kind === 'process-started' })
    if (event.kind !== 'process-stopped') return
    if (event.how === 'halt' && event.reason !== 'shutdown') this.ends.push({ host, reason: event.reason })
    // Nobody waits for the session of a dead member.
    setImmediate(() => this.applyInput(['expire', host]))
  }

  /** The programs start when the backlog is in the log. */
  mayStart(): boolean {
    return this.trial.runState.upstream.written >= (this.trial.plan.conditions?.backlog ?? 0)
  }

  input(host: string, event: Json): void {
    this.applyInput(['service', host, event])
  }

  /** How often this host has connected to this broker. */
  connectionsOf(host: string, peer: string | undefined): number {
    return this.connections.get(`${host} ${peer}`) ?? 0
  }

  gate({ host, peer }: Wire, cut: () => void): WireGate {
    const role = this.instances.get(host)!.program
    const frames = new KafkaFrames(new ApiMessages(role))
    this.connections.set(`${host} ${peer}`, this.connectionsOf(host, peer) + 1)
    const pass = (phase: 'before' | 'after', [step]: readonly ServiceMessage[]): Hold => {
      if (step === undefined) return undefined
      if (phase === 'before' && step.kind === 'fetch') return this.beforeFetch(peer)
      const name = `${phase} ${step.name}`
      if (!this.points.has(name)) this.points.set(name, { ...step, name, role })
      return this.aim({ point: name, message: { ...step, program: role }, host, peer, cut })
    }
    return {
      request(bytes) {
        const steps = frames.request(bytes)
        return steps[0]?.kind === 'commit' ? afterOutput().then(() => pass('before', steps)) : pass('before', steps)
      },
      response: bytes => pass('after', frames.response(bytes)),
    }
  }

  callGate(): CallGate {
    return { request: () => undefined, response: () => undefined }
  }
}
