/** Hands generated operations to one process of a service, through the function that its entry exports. */
import type { GeneratedClients, Invocation, Invoke } from '../../../../workloads/user/operations/definition.ts'
import { Performer } from '../../../../workloads/user/operations/perform.ts'
import { recordOperation } from '../../../../workloads/user/scripts/script-context.ts'
import { UserCalls } from '../../../../workloads/user/scripts/user-calls.ts'
import { shownValue } from '../../../base/text/shown-value.ts'
import { Future } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { BROKER_PORT } from '../../../config/cluster.ts'
import type { ProcessPoints } from '../injection/process-points.ts'
import type { LoadedEntry } from '../runtime.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { ModuleContext } from './definition.ts'
import type { HostContext } from '../service-state.ts'

const DEFERRED_US = msToUs(30_000)

const HINT = 'write export default async function open(context) { ...; return async ({ f, value }) => { ... } }'

export class ModuleClient {
  private readonly clients: GeneratedClients
  private readonly context: HostContext
  private readonly calls: UserCalls
  private readonly points: ProcessPoints | undefined
  /** A reference run opens the client, which may start its consumers, but has no operations. */
  private readonly performer: Performer | undefined

  constructor(clients: GeneratedClients, context: HostContext, folder: string, points: ProcessPoints | undefined) {
    this.clients = clients
    this.context = context
    this.calls = new UserCalls(context.env, context.edge, folder)
    this.points = points
    this.performer = context.runState.given.serialInput === undefined ? new Performer(clients, context) : undefined
  }

  /** An error of the default export, such as a refused connection, ends the process like any uncaught error. */
  readonly open = async (entry: LoadedEntry): Promise<void> => {
    const { env, stop, runState } = this.context
    const { defaultExport } = entry
    if (typeof defaultExport !== 'function') return this.refuse(`is ${shownValue(defaultExport)}, not a function`)
    const invoke: unknown = await defaultExport(this.moduleContext)
    if (typeof invoke !== 'function') return this.refuse(`returned ${shownValue(invoke)}, not a function`)
    const start = (): void => entry.resume(() => this.perform(invoke as Invoke<Invocation>, entry))
    if (runState.given.defersOperations) stop.onSettled(() => env.timer(DEFERRED_US, start))
    else start()
  }

  private get moduleContext(): ModuleContext {
    const { env, spec } = this.context
    const index = [...this.clients.hosts.values()].indexOf(spec.host)
    const brokers = (spec.config.bootstrapServers ?? []).map(host => `${host}:${BROKER_PORT}`)
    return { name: [...this.clients.hosts.keys()][index]!, index, brokers, incarnation: env.incarnation }
  }

  /** The performer goes on only through `resume`, so a process that has ended or got SIGTERM invokes nothing more. */
  private perform(invoke: Invoke<Invocation>, { resume }: LoadedEntry): void {
    const { context, calls, points, performer } = this
    performer
      ?.run({
        get isStopping() {
          return performer.progress.isDone
        },
        sleep: ms => new Promise(resolve => context.env.timer(msToUs(ms), () => resume(resolve))),
        ready: () => new Promise(resume),
        record: (f, value) => recordOperation(context, calls, f, value),
        invoke(operation, isFinal, id) {
          if (id !== undefined) points?.requested(FIRST_ID + id)
          return calls.performGenerated(operation, one => invoke(one, { isFinal }))
        },
      })
      .catch((error: unknown) => this.fail(error))
  }

  private refuse(problem: string): void {
    this.fail(new TrialError('config', `the default export of the entry ${problem}`, HINT))
  }

  /** Reports a mistake in the user's code as that of a workload's client is reported. */
  private fail(error: unknown): void {
    const failed = new Future<void>()
    failed.fail(error)
    this.context.env.spawn('operation', failed.wait())
  }
}
