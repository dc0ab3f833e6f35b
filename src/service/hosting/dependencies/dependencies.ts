/**
 * Injects errors into a service's operations on its dependencies (databases, brokers and HTTP hosts), and records the
 * failures. It also reports which operations are part of processing a record, so that faults can be aimed at those. An
 * error at a service's start or in its idle time would use up a fault and test nothing.
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { InjectedError, InjectedErrorName, DependencyOperation } from '../../../simulator/api/injected-errors.ts'
import type { DependencyFailure } from '../../../simulator/api/observations/dependency.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { InjectedResponse } from '../../../base/failure-response.ts'

/** An operation without a record's id counts as processing if its process fetched records within this time. */
const AT_WORK_US = msToUs(1_000)

export interface Use {
  /** The host on which the service runs. */
  readonly client: string
  readonly operations: readonly DependencyOperation[]
  readonly subject: string
  readonly ids: Iterable<number>
  /** See `InjectedErrors.take`. */
  readonly scope?: string
  readonly impossible?: InjectedErrorName | undefined
}

export class Dependencies {
  readonly failures: DependencyFailure[] = []
  /** The kinds of operations that the services used while processing records, which faults could therefore hit. */
  readonly used = new Set<DependencyOperation>()
  /** The origins of the outside hosts that have received a call, apart from the schema registry and telemetry. */
  readonly outsideOrigins = new Set<string>()
  /** The responses of faults that have hit a call, with the origin of that call. */
  readonly responses = new Map<InjectedResponse, string>()
  /** The calls whose response a fault has delayed or dropped, so that their process cannot know of their effect. */
  private readonly reads = new Map<string, { readonly env: Env; readonly time: Micros }>()

  /** Watches a connection to a broker, to note when this process last fetched records. */
  follow(env: Env): Subscriber {
    return {
      read: ({ onResponse }) =>
        onResponse(({ fetched }) => {
          if (fetched.some(({ data }) => (data.records?.length ?? 0) > 0))
            this.reads.set(env.node, { env, time: env.now() })
        }),
    }
  }

  /** Call this before the operation has any effect. It returns the error to inject, if there is one. */
  use(env: Env, { client, operations, subject, scope = '', ...use }: Use): InjectedError | undefined {
    if (operations.length === 0) return undefined
    const ids = [...use.ids]
    const isAtWork = ids.length > 0 || this.hasJustRead(client)
    if (isAtWork) {
      for (const operation of operations) this.used.add(operation)
      env.observe({ kind: 'dependency-used', client, operations })
    }
    // An error that lasts also hits the retries, however late they come.
    const injected = env.injectedErrors?.take(operations, scope, use.impossible)
    if (injected === undefined) return undefined
    const { operation, error, response } = injected
    if (response !== undefined) this.responses.set(response, scope)
    const failure = { client, operation, error, ...(response && { response }), subject, ids }
    this.failures.push(failure)
    const row = env.observe({ kind: 'dependency-failed', ...failure })
    if (row >= 0) env.cause = row
    return injected
  }

  private hasJustRead(host: string): boolean {
    const read = this.reads.get(host)
    return read !== undefined && read.env.isAlive && read.env.now() - read.time < AT_WORK_US
  }
}
