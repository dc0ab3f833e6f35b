/** `trial replay --inspect-brk`: runs a plan under a debugger, which first stops in the service's entry. */
import type { Session } from 'node:inspector'
import { pathToFileURL } from 'node:url'
import type { Workload } from '../../workloads/contract.ts'
import { inspector, isInspected, RUNTIME_EVENTS, type RuntimeEvent } from '../base/runtime/debugging.ts'
import { isInPackages } from '../base/files/native-path.ts'
import { TrialError } from '../base/trial-error.ts'
import type { CliOutput } from './output.ts'
import { wholeNumber } from './suggest.ts'
import { ValueOption } from './value-option.ts'
import { isService } from '../config/workload-kind.ts'

const DEFAULT_PORT = 9229
const RUN_ENDED = 'the replayed run has ended: further stops are in runs for comparison; disconnect to skip them'

export interface InspectFlags {
  readonly inspectBrk?: string | true
}

export const inspectOption = (): ValueOption =>
  new ValueOption(
    '--inspect-brk [PORT]',
    `wait for a debugger on 127.0.0.1 (default port: ${DEFAULT_PORT}), and stop at the start of the service`,
    word => /^\d{1,5}$|:\d+$/.test(word),
  )

/** Calls `run`, under a debugger if the flags ask for one. @throws TrialError('usage') */
export async function inspecting<T>(
  flags: InspectFlags,
  workload: Workload,
  output: CliOutput,
  run: () => Promise<T>,
): Promise<T> {
  const { inspectBrk } = flags
  if (inspectBrk === undefined) return run()
  const port = inspectBrk === true ? DEFAULT_PORT : wholeNumber('--inspect-brk', inspectBrk, 0, 65_535)
  const session = waitForDebugger(port, output)
  const stopAtStart = firstStop(session)
  let hasStarted = false
  let hasEnded = false
  const listener = (message: unknown): void => {
    const event = message as RuntimeEvent
    if (event.kind === 'module-compiled') {
      if (hasStarted && !isInPackages(event.file)) stopAtStart(event.file, event.column)
    } else if (event.isTraced) hasStarted = true
    else if (hasStarted) end()
  }
  // The inspector stays open: closing it blocks until the client hangs up, which `node inspect` never does.
  const end = (): void => {
    if (hasEnded) return
    hasEnded = true
    RUNTIME_EVENTS.unsubscribe(listener)
    session.disconnect()
    output.warn(RUN_ENDED)
    inspector()!.console.log(RUN_ENDED)
  }
  RUNTIME_EVENTS.subscribe(listener)
  try {
    if (!isService(workload)) {
      session.disconnect()
      // oxlint-disable-next-line no-debugger -- The workload is loaded: set your breakpoints, and continue.
      debugger
    }
    return await run()
  } finally {
    end()
  }
}

function waitForDebugger(port: number, output: CliOutput): Session {
  const node = inspector()
  if (node === undefined)
    throw new TrialError('usage', 'this Node was built without the inspector', 'use a build from https://nodejs.org')
  // The debug terminal of an editor has already opened the inspector and attached to it.
  if (!isInspected()) {
    node.open(port, '127.0.0.1')
    if (!isInspected())
      throw new TrialError('usage', `cannot listen on port ${port} for a debugger`, '--inspect-brk=0 takes a free port')
    output.warn(
      `waiting for a debugger: chrome://inspect, your editor, or \`node inspect ${new URL(node.url()!).host}\``,
    )
    node.waitForDebugger()
  }
  const session = new node.Session()
  session.connect()
  return session
}

/** @returns a function whose first call sets a breakpoint, valid once, at the first statement of a module */
function firstStop(session: Session): (file: string, column: number) => void {
  const scripts = new Map<string, string>()
  let isSet = false
  session.on('Debugger.scriptParsed', ({ params }) => void scripts.set(params.url, params.scriptId))
  return (file, column) => {
    if (isSet) return
    isSet = true
    // A session in the same thread gets its responses synchronously.
    session.post('Debugger.enable')
    const scriptId = scripts.get(pathToFileURL(file).href) ?? scripts.get(file) ?? ''
    // The module may begin with a function, so the search starts just before it.
    const start = { scriptId, lineNumber: 0, columnNumber: column - 1 }
    session.post('Debugger.getPossibleBreakpoints', { start, restrictToFunction: true }, (error, found) => {
      const location = error === null ? found.locations[0] : undefined
      if (location !== undefined) session.post('Debugger.setBreakpoint', { location })
    })
    // Removes the breakpoint. The process stays paused for the user's debugger.
    session.once('Debugger.paused', () => session.post('Debugger.disable'))
  }
}
