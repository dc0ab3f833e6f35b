/** Runs small programs for Node on the machines of a small simulation, and collects what they write. */
import { mkdtempSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { objectFrameCodec } from '../../../../src/kafka/protocol/frame-codec.ts'
import { startService } from '../../../../src/service/hosting/node/service-process.ts'
import type { ConnectionObserver } from '../../../../src/service/databases/sqlite/connection.ts'
import type { SimulationOptions } from '../../../../src/simulator/kernel/options.ts'
import type { Simulation } from '../../../../src/simulator/kernel/simulation.ts'
import { world } from '../../../simulator/kernel/world.ts'
import type { OutsideAnswer, OutsideCall } from '../../../../src/service/hosting/runtime.ts'
import { RunCoverage } from '../../../../src/service/hosting/coverage/run-coverage.ts'

export const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-node-'))
// For programs that need packages. Made before the first program runs, because resolved names are remembered.
symlinkSync(join(PACKAGE, 'node_modules'), join(folder, 'node_modules'))

const SECOND = 1_000_000

export interface Trial {
  readonly simulation: Simulation
  /** Lines by host. */
  readonly lines: Readonly<Record<string, string[]>>
  readonly calls: readonly OutsideCall[]
  /** Starts the program of this host again. */
  start(host: string): void
  /** Runs for so many seconds of virtual time. */
  run(seconds?: number): Promise<void>
  /** Why the process of the host ended. */
  end(host: string): string | undefined
}

export interface TrialOptions {
  readonly answer?: (call: OutsideCall) => OutsideAnswer
  readonly coverage?: RunCoverage | undefined
  /** Of the programs' files. Default: `mjs` or `cjs`. */
  readonly ending?: string
  /** The working directory, in which the programs are named after their hosts. Default: `folder`. */
  readonly project?: string
  readonly environment?: Readonly<Record<string, string>>
  readonly simulation?: Partial<SimulationOptions>
  readonly followSqlite?: (env: Env) => ConnectionObserver
}

let programs = 0

/** `sources`: the program of each host. It finds `print`, which writes a line of JSON. */
export function trial(sources: Readonly<Record<string, string>>, options: TrialOptions = {}): Trial {
  const { project = folder } = options
  const hosts = Object.keys(sources)
  const ends: Record<string, string> = {}
  const observer = {
    observe(event: { readonly kind: string; readonly reason?: string }, host: string) {
      if (event.kind === 'process-stopped') ends[host] = event.reason!
    },
  }
  const simulation = world(hosts, { codec: objectFrameCodec, observers: [observer], ...options.simulation })
  const lines = Object.fromEntries(hosts.map(host => [host, [] as string[]]))
  const calls: OutsideCall[] = []
  // The counters of a baseline change the most in a program, so all tests of the runtime also test them.
  const coverage = new RunCoverage(true)
  const entries = Object.fromEntries(
    hosts.map(host => {
      const isModule = /^(?:import|export) /m.test(sources[host]!)
      const name = project === folder ? `${host}-${++programs}` : host
      const file = join(project, `${name}.${options.ending ?? (isModule ? 'mjs' : 'cjs')}`)
      const print =
        'function print(...all) { console.log(all.map(one => typeof one === "string" ? one : JSON.stringify(one)).join(" ")) }\n'
      writeFileSync(file, isModule ? `${sources[host]}\n${print}` : `${print}${sources[host]}`)
      return [host, file]
    }),
  )
  const start = (host: string): void =>
    simulation.machine(host).start(env => {
      startService(
        {
          env,
          trial: simulation,
          coverage: 'coverage' in options ? options.coverage : coverage,
          touched: drained => simulation.edge.touched(drained),
          hold: work => simulation.edge.hold(work),
          route: (name, port) =>
            hosts.includes(name) || name === 'nowhere'
              ? { host: name, port }
              : ['localhost', '127.0.0.1'].includes(name)
                ? { host, port }
                : undefined,
          followBroker: () => undefined,
          followSqlite: () => options.followSqlite?.(env),
          wrote: line => void lines[host]!.push(line),
          called(call) {
            calls.push(call)
            return options.answer?.(call)
          },
        },
        { entry: entries[host]!, args: [], preload: [], folder: project, environment: options.environment ?? {} },
      )
    })
  for (const host of hosts) start(host)
  return {
    simulation,
    lines,
    calls,
    start,
    run: (seconds = 10) => simulation.runAsync(simulation.now + seconds * SECOND),
    end: host => ends[host],
  }
}

/** The lines that one program writes. */
export async function output(source: string, options?: TrialOptions): Promise<readonly string[]> {
  const { lines, run } = trial({ alone: source }, options)
  await run()
  return lines['alone']!
}
