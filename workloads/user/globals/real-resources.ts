/**
 * Warns of the lines at which a client or a nemesis uses something of Node that has no virtual replacement. A client
 * that waits for a real socket cannot be tested at all, and ends the campaign.
 */
import type { CheckResult } from '../../../checkers/contract.ts'
import { thrownAt } from '../scripts/thrown-at.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { UserState } from '../user-state.ts'

const NETWORK = 'the real network'
const RANDOMNESS = 'real randomness'
/** By their types in `node:async_hooks`, the resources whose results depend on real time or randomness. */
const RESOURCES = new Map(
  Object.entries({
    'a real timer': ['Timeout', 'Immediate'],
    [NETWORK]: ['TCPWRAP', 'TCPSERVERWRAP', 'PIPECONNECTWRAP', 'UDPWRAP', 'GETADDRINFOREQWRAP', 'QUERYWRAP'],
    'another process or thread': ['PROCESSWRAP', 'WORKER'],
    [RANDOMNESS]: ['RANDOMBYTESREQUEST', 'RANDOMPRIMEREQUEST', 'KEYGENREQUEST', 'KEYPAIRGENREQUEST'],
  }).flatMap(([what, types]) => types.map(type => [type, what] as const)),
)
/** The user's line may be below many frames of Node and of libraries. */
const FRAMES = 50

export const mayAwaitRealResource = (runState: UserState): boolean =>
  runState.canBeWoken || runState.firstSocket !== undefined

/** Call this if a client has waited for something outside the simulation. @throws TrialError('config') for a socket */
export function rejectRealSocket(workload: string, runState: UserState): void {
  const socket = runState.firstSocket
  if (socket === undefined) return
  throw new TrialError(
    'config',
    `a client of workload '${workload}' waits for a real socket${socket.place ? `, opened at ${socket.place}` : ''}`,
    'only a module gets simulated sockets for kafkajs, pg or fetch: make `client` the default export of client.ts, and ' +
      `write defineService({ name: '${workload}', entry: './client.ts', writes, generator, finalOperations, checkers }). ` +
      'See docs/start/property-suite.md',
  )
}

/** @returns whether the resource gets a warning */
export function noteRealResource(runState: UserState, who: string, type: string): boolean {
  const what = RESOURCES.get(type)
  if (what === undefined) return false
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = FRAMES
  const call = new Error(type)
  Error.stackTraceLimit = stackTraceLimit
  const place = thrownAt(call)
  if (what === NETWORK && who === 'a client' && runState.firstSocket?.place === undefined)
    runState.firstSocket = { place }
  // Test runners collect the output of the console with timers of their own.
  if (place === undefined || call.stack!.includes('node:internal/console/')) return false
  if (what !== RANDOMNESS) runState.canBeWoken = true
  const text = `${who} uses ${what} at ${place}. No fault affects it, and a replay may differ`
  runState.realResources.set(place, { kind: 'unsimulated', sink: place, amount: 1, text })
  return true
}

/** The warnings belong to no checker, so the first result carries them. */
export function withResourceWarnings(results: readonly CheckResult[], runState: UserState): CheckResult[] {
  const warnings = [...runState.realResources.values()]
  return results.map((result, index) =>
    index > 0 || warnings.length === 0 ? result : { ...result, notes: [...(result.notes ?? []), ...warnings] },
  )
}
