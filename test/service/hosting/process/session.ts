/** A cluster in this process with real processes on it, driven by hand instead of by rounds. */
import { served } from '../../../../workloads/served.ts'
import { timeOutEarly } from '../../../../src/backend/served/early-timeouts.ts'
import { LiveClock } from '../../../../src/backend/served/live-clock.ts'
import { servedPlan } from '../../../../src/backend/served/served-plan.ts'
import { brokersOf } from '../../../../src/config/cluster.ts'
import type { Observation } from '../../../../src/simulator/api/observation.ts'
import { commandRuntime } from '../../../../src/service/hosting/process/command-runtime.ts'
import type { Connections, LiveSession } from '../../../../src/service/hosting/process/contract.ts'
import { chooseNetwork } from '../../../../src/service/hosting/process/network/choose-network.ts'
import { realProcesses } from '../../../../src/service/hosting/process/real-processes.ts'
import { COMMAND_SERVER } from '../../../../src/service/hosting/process/server-settings.ts'
import type { ServiceDefinition } from '../../../../src/service/definition/definition.ts'
import { programsOf, startOptions } from '../../../../src/service/definition/programs.ts'
import type { Address, ByteTap, OutsideCall, Surroundings } from '../../../../src/service/hosting/runtime.ts'
import { runServed } from '../../../../src/trial/run-plan.ts'
import type { RunningTrial } from '../../../../src/trial/running-trial.ts'
import { ConnectionTap } from '../../../../src/kafka/wire/tap/tap.ts'
import { newServiceState } from '../../records.ts'

export interface Session {
  readonly trial: RunningTrial
  readonly hosts: readonly string[]
  readonly lines: readonly string[]
  readonly calls: readonly (OutsideCall & { readonly host: string })[]
  readonly observed: readonly Observation[]
  readonly errors: readonly unknown[]
  /** Changes the simulation between two of its events. */
  act(change: () => void): void
  start(host: string): void
  expire(host: string): void
}

interface Options extends Partial<Pick<LiveSession, 'gate' | 'callGate'>> {
  readonly folder?: string
  readonly speedsUpStarts?: boolean
  readonly isChecked?: (line: string) => boolean
  readonly closed?: (connections: Connections) => void
  readonly followBytes?: (env: Surroundings['env'], address: Address) => ByteTap | undefined
}

const OPEN = () => ({ request: () => undefined, response: () => undefined })

export async function withSession(
  given: Omit<ServiceDefinition, 'name' | 'feeds'>,
  use: (session: Session) => Promise<void>,
  { folder = import.meta.dirname, isChecked = () => false, speedsUpStarts = false, ...hooks }: Options = {},
): Promise<void> {
  const { gate = OPEN, callGate = OPEN, followBytes, closed = () => {} } = hooks
  // The status tells the trial's responses from a real server's.
  const responses: ServiceDefinition['responses'] = { '*': (_call, response) => void (response.status = 201) }
  // Short tests cannot rely on namespaces.
  const definition = { name: 'app', feeds: [], responses, isolate: false, ...given }
  const programs = programsOf(definition, 0)
  const topics = [{ name: 'orders', partitions: 1 }]
  const cold = servedPlan({ brokers: 3, topics, server: COMMAND_SERVER, seed: 's', beyondBudget: false }, Date.now())
  const plan = { ...cold, timing: { ...cold.timing, warmsUp: true } }
  const lines = [] as string[]
  const calls = [] as OutsideCall[]
  const observed = [] as Observation[]
  const errors = [] as unknown[]
  const runState = newServiceState()
  const runtime = commandRuntime(definition, folder)
  let clock: LiveClock | undefined
  let running: RunningTrial | undefined
  const network = await chooseNetwork({ definition, programs, folder }, {}, () => {})
  const real = realProcesses(
    { definition, programs, folder, network, isChecked, speedsUpStarts, brokers: brokersOf(plan.cluster) },
    {
      input: (host, event) => clock!.enter(() => runtime.receive(runState, host, event)),
      accepts: (host, port) => running!.simulation.machines.get(host)?.process?.network.acceptor(port) !== undefined,
      gate,
      callGate,
      fail: error => void errors.push(error),
    },
  )
  const surroundingsOf = (env: Surroundings['env']): Surroundings => ({
    env,
    trial: runState,
    touched() {},
    hold: work => work,
    route: () => undefined,
    followBroker: () => new ConnectionTap(),
    followBytes: address => followBytes?.(env, address),
    called: call => (calls.push(call), { status: call.status ?? 200 }),
    wrote: line => void lines.push(line),
    ended: reason => void lines.push(`ended: ${reason}`),
  })
  const serve = async (trial: RunningTrial): Promise<void> => {
    const { world } = (running = trial)
    const hosts = programs.flatMap(program => program.hosts)
    for (const host of hosts) world.addOutsideClient(host)
    clock = new LiveClock(trial.simulation, { turned: () => real.turned(), failed: error => void errors.push(error) })
    await real.open(runState)
    clock.start()
    const act = (change: () => void): void => clock!.enter(change)
    const options = startOptions(definition, folder, [], false)
    const start = (host: string): void =>
      act(() => world.machine(host).start(env => runtime.start(surroundingsOf(env), options)))
    const expire = (host: string): void => act(() => timeOutEarly(world, runState.clientIds, host))
    try {
      await use({ trial, hosts, lines, calls, observed, errors, act, start, expire })
    } finally {
      clock.stop()
      closed(await real.close())
    }
  }
  const kinds = ['member-left', 'transaction-timed-out', 'mark']
  const recorder = { wants: (kind: string) => kinds.includes(kind), observe: (one: Observation) => observed.push(one) }
  await runServed(plan, served, serve, { observers: [real.observer, recorder] })
}
