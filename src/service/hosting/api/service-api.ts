/**
 * Wraps the `api` field of a service definition for model-based tests. `ServiceApi` fills in the defaults, turns each
 * call into an HTTP request, and turns each response into an outcome in the history.
 */
import type { ApiCall } from '../../../../checkers/consistency/calls.ts'
import { isItemRead, replacesItems } from '../../../../checkers/consistency/created-items.ts'
import { type ApiPromise, dataTypeOf } from '../../../../checkers/consistency/check-calls.ts'
import type { Model } from '../../../../checkers/linearizability/model.ts'
import { MODELS } from '../../../../checkers/linearizability/models.ts'
import { isObject, samplePart } from '../../../../workloads/user/input/record-parts.ts'
import { thrownAt } from '../../../../workloads/user/scripts/thrown-at.ts'
import { isPromise } from '../../../base/runtime/built-ins.ts'
import { shownValue } from '../../../base/text/shown-value.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { Json } from '../../../history/operation.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import type { Outcome } from '../requests/exchange.ts'
import { isAccepted, isCutOff, type RequestMessage, requestOf } from '../requests/http-messages.ts'
import { checkHeaders } from '../requests/problems.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { ApiDefinition, ApiInvocation, ApiResponse } from './definition.ts'
import { MASKED } from '../../definition/input/response-references.ts'
import { checkShape } from '../../../definition/refusal.ts'
import { apiRequest } from '../../../definition/input-schemas.ts'

/** A call as the plan stores it. The route of its request is the name of its operation. */
export interface StoredCall {
  readonly caller: number
  readonly key: string
  /** Selects one of the running instances. It is stored, so that removing another call does not redirect this call. */
  readonly instance: number
  readonly value: Json
}

export type CallOperation = Extract<PlanOperation, { f: 'request' }>

/** Tells API calls from other requests, whose routes (such as `POST /orders`) cannot be the name of an operation. */
export const isCall = ({ api }: Pick<ServiceDefinition, 'api'>, operation: PlanOperation): boolean =>
  operation.f === 'request' && api !== undefined && Object.hasOwn(api.operations, operation.route)

const MIN_UNSHRUNK_CALLS = 8

/** A shrunk plan may have a single write, which its fault hits, and must still be able to pass as a regression test. */
export const isShrunk = ({ records }: Pick<ServiceDefinition, 'records'>, calls: readonly ApiCall[]): boolean =>
  calls.filter(({ final }) => !final).length < Math.min(MIN_UNSHRUNK_CALLS, records?.[0] ?? Infinity)

/** The calls after the faults are not part of a plan, so they get ids above the highest id that a plan can have. */
export const FIRST_FINAL_ID = FIRST_ID + 700_000

export const asJson = (value: unknown): Json => JSON.parse(JSON.stringify(value) ?? 'null') as Json

const REQUEST_HINT = "return, without awaiting anything: { method: 'PUT', path: `/items/${key}`, body: value }"

const apis = new WeakMap<ApiDefinition, ServiceApi>()

export function apiOf({ name, api }: ServiceDefinition): ServiceApi | undefined {
  if (api !== undefined && !apis.has(api)) apis.set(api, new ServiceApi(name, api))
  return api && apis.get(api)
}

export class ServiceApi implements ApiPromise {
  readonly definition: ApiDefinition
  readonly model: Model
  readonly functions: readonly string[]
  readonly consistency: ApiPromise['consistency']
  readonly keys: readonly string[]
  readonly convergesWithinMs: number
  private readonly name: string

  /** @throws TrialError('config') if an operation makes no usable request */
  constructor(name: string, definition: ApiDefinition) {
    const { model, operations, consistency, convergesWithinMs = 120_000 } = definition
    this.name = name
    this.definition = definition
    this.model = typeof model === 'string' ? MODELS[model]! : model
    this.functions = Object.keys(operations)
    this.consistency = [consistency].flat()
    this.convergesWithinMs = convergesWithinMs
    const samples = this.functions.map(f => [this.sample(f, 'a'), this.sample(f, 'b')])
    // An operation that makes no request yet depends on earlier responses, which the user may store by key.
    const usesKeys = samples.some(([first, second]) => first === undefined || first !== second)
    this.keys = definition.keys ?? (usesKeys ? ['a', 'b', 'c'] : ['a'])
    if (!usesKeys && this.keys.length > 1)
      this.refuse(
        'has several `keys`, but no request that depends on the key',
        'use `key` in `request`, or give one key',
      )
  }

  /** The operations that are called after the faults have ended: those that change nothing and need no argument. */
  get finalReads(): readonly string[] {
    return this.functions.filter(f => this.definition.operations[f]!.argument === undefined && this.isRead(f))
  }

  get needsUniqueValues(): boolean {
    return this.consistency.some(one => one !== 'linearizable')
  }

  get isRegister(): boolean {
    return this.model === MODELS['register'] || this.model === MODELS['cas-register']
  }

  /** Whether the final reads also check older items. Session guarantees alone demand nothing of a final read. */
  get readsItems(): boolean {
    const isPromised = this.consistency.some(one => one === 'linearizable' || one === 'convergent')
    return this.isRegister && isPromised && this.definition.keepsItems !== false && this.finalReads.includes('read')
  }

  /** Leaves out the reads of older items if the service never keeps one. */
  checkedCalls(calls: readonly ApiCall[], baseline: readonly ApiCall[] = []): readonly ApiCall[] {
    // A crash may leave an older item behind, so the run without faults (the baseline) decides, if it read any items.
    const keepsItems = this.definition.keepsItems ?? !replacesItems(baseline.some(isItemRead) ? baseline : calls)
    return keepsItems ? calls : calls.filter(call => !isItemRead(call))
  }

  targetOf(f: string): { readonly service: string; readonly port?: number } {
    const { definition } = this
    const { service = definition.service ?? this.name, port = definition.port } = definition.operations[f]!
    return { service, ...(port !== undefined && { port }) }
  }

  isRead(f: string): boolean {
    return this.ofUser('the model', () => this.model.changes?.({ f, value: this.sampleValue(f) }) === false)
  }

  sampleValue(f: string): Json {
    return this.ofUser(`the \`argument\` of ${f}`, () =>
      asJson(samplePart(this.definition.operations[f]!.argument, FIRST_ID, null)),
    )
  }

  requestOf(f: string, call: ApiInvocation): RequestMessage | undefined {
    const request = this.ofUser(`the \`request\` of ${f}`, () => this.definition.operations[f]!.request(call))
    if (request === undefined) return undefined
    // The headers may hold secrets, so the request is not shown.
    if (!isObject(request as unknown) || typeof request.path !== 'string' || !request.path.startsWith('/'))
      this.refuse(`has a \`request\` of ${f} that returned no \`path\` which begins with /`, REQUEST_HINT)
    checkShape(apiRequest, request, this.refuse, ` in the request of ${f}`)
    const { path, headers = {}, body = null, method = body === null ? 'GET' : 'POST' } = request
    const message = this.ofUser(`the \`request\` of ${f}`, () => requestOf({ method, path, headers }, call.id, body))
    checkHeaders(message.headers, ` in the request of ${f}`, this.refuse)
    if (MASKED.test(JSON.stringify([path, headers, body])))
      this.refuse(
        `has a \`request\` of ${f} that sends back a header which is masked as a possible credential`,
        'take the value from a field of the body, or from the header `location` or `etag`',
      )
    return message
  }

  /** Converts a response to its entry in the history. As in Jepsen, `info` means that the outcome is unknown. */
  completionOf(f: string, call: ApiInvocation, got: Outcome): { type: 'ok'; result: Json } | { type: 'fail' | 'info' } {
    const { outcome: outcomeOf, result = defaultResult } = this.definition.operations[f]!
    const response = typeof got === 'string' || isCutOff(got) ? undefined : { ...got, json: parsed(got.body) }
    const given = this.ofUser(`the \`outcome\` of ${f}`, () => outcomeOf?.(response))
    if (![undefined, 'fail', 'unknown', response && 'ok'].includes(given))
      this.refuse(
        `has an \`outcome\` of ${f} that returned ${shownValue(given)}${response ? '' : ' without a response'}`,
        "return 'ok', 'fail', 'unknown' or undefined; only a response can be 'ok'",
      )
    if (given === undefined && response?.status === 404 && this.readsNull(f)) return { type: 'ok', result: null }
    const outcome = given ?? defaultOutcome(response?.status ?? 0)
    if (outcome !== 'ok') return { type: outcome === 'fail' ? 'fail' : 'info' }
    const read = (): Json => {
      const value = result(response!, call)
      if (isPromise(value)) throw new Error('it returned a promise, but must return the result itself')
      return asJson(value)
    }
    return { type: 'ok', result: this.ofUser(`the \`result\` of ${f}, for status ${response!.status},`, read) }
  }

  /**
   * Runs a function that the user wrote.
   * @throws TrialError('config') for any error of that function
   */
  ofUser<T>(what: string, work: () => T): T {
    try {
      return work()
    } catch (error) {
      if (error instanceof TrialError && error.code === 'config') throw error
      const at = thrownAt(error)
      throw new TrialError(
        'config',
        `service '${this.name}': ${what} threw ${String(error)}${at === undefined ? '' : ` at ${at}`}`,
        'docs/guides/consistency.md describes the operations of an API',
      )
    }
  }

  private readonly refuse = (what: string, hint: string): never => {
    throw new TrialError('config', `service '${this.name}' ${what}`, hint)
  }

  /** Whether this is the read of a register or a set, for which null is the state of a key that was never written. */
  readsNull(f: string): boolean {
    return f === 'read' && ['write', 'add'].some(write => dataTypeOf({ ...this, functions: [f, write] }) !== undefined)
  }

  private sample(f: string, key: string): string | undefined {
    return JSON.stringify(
      this.requestOf(f, { key, value: this.sampleValue(f), id: FIRST_ID, caller: 1, session: {}, shared: {} }),
    )
  }
}

/** A server sends 408 when it has waited too long, and may have done a part of the work. */
const defaultOutcome = (status: number) =>
  isAccepted(status) ? 'ok' : status >= 400 && status < 500 && status !== 408 ? 'fail' : 'unknown'

const defaultResult = ({ json, body }: ApiResponse): unknown => (json === undefined ? body || null : json)

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
