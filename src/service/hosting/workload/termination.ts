/**
 * Ends one process of a service in a deploy, as an orchestrator does: SIGTERM, and SIGKILL if the process outlasts its
 * grace period. What the process does with the signal is up to Node and the program.
 */
import { msToUs } from '../../../base/time.ts'
import { pathBelow } from '../../../../workloads/user/scripts/user-place.ts'
import type { CodeLine, ServiceProcess, ServiceRuntime } from '../runtime.ts'
import type { HostContext } from '../service-state.ts'

/** As in Kubernetes and ECS. */
const DEFAULT_GRACE_PERIOD_MS = 30_000

interface Terminated {
  /** Reports name files relative to this folder. */
  readonly root: string
  readonly gracePeriodMs: number | undefined
}

export class Termination {
  private readonly runtime: ServiceRuntime
  private readonly context: HostContext
  private readonly program: Terminated
  /** The process, once it has got SIGTERM in a deploy. */
  private signalled: ServiceProcess | undefined = undefined

  constructor(runtime: ServiceRuntime, context: HostContext, program: Terminated) {
    this.runtime = runtime
    this.context = context
    this.program = program
  }

  /** Registers the process with the orchestrator, so that a deploy may end it. */
  expect(process: ServiceProcess): void {
    const { env, orchestrator, runState } = this.context
    const { gracePeriodMs = DEFAULT_GRACE_PERIOD_MS } = this.program
    const send = (signal: 'SIGTERM' | 'SIGKILL'): void => {
      env.cause = env.observe({
        kind: 'service-signalled',
        signal,
        hasListener: process.listensTo(signal),
        gracePeriodMs,
      })
      process.stop(signal)
    }
    orchestrator.onTerminate(env.node, () =>
      env.timer(0, () => {
        if (orchestrator.isSpare(env.node)) runState.activity.leaves(env.node)
        this.signalled = process
        env.timer(msToUs(gracePeriodMs), () => send('SIGKILL'))
        send('SIGTERM')
      }),
    )
  }

  /** Traces the exit of a process that has got SIGTERM in a deploy, with the timers that were still pending. */
  readonly stopped = (reason: string): void => {
    const { env } = this.context
    if (this.signalled === undefined || !env.isTraced) return
    const shown = ({ path, line }: CodeLine): string => `${pathBelow(this.program.root, path)}:${line}`
    const line = this.runtime.currentLine(/\b(?:exit|kill)\(/)
    env.cause = env.observe({
      kind: 'service-exited',
      reason,
      timers: this.signalled.pendingTimers().map(shown),
      source: line === undefined ? null : shown(line),
    })
  }
}
