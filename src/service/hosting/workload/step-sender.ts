/**
 * Sends one step of a service's input: a Kafka record or an HTTP request. If the step belongs to an entity, a sequence
 * of steps about one thing, it may use values from the responses to earlier steps.
 */
import type { Future, Task } from '../../../base/task.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { type InputOperation, isEntityStep, type SendOperation } from '../../../config/input.ts'
import { RecordedProducer } from '../../../../workloads/clients/recorded-producer.ts'
import { encodeRecord } from '../../../../workloads/clients/records.ts'
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import type { StoredStep } from '../../definition/input/definition.ts'
import { referencesIn, resolveReferences, type StepResponse } from '../../definition/input/response-references.ts'
import { recordOfStep, requestOfStep } from '../../definition/input/step-messages.ts'
import { messageOf } from '../registry/codec.ts'
import { findRequest, isAccepted, isCutOff, requestOf } from '../requests/http-messages.ts'
import { Caller } from './caller.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { Outcome } from '../requests/exchange.ts'
import { isCall } from '../api/service-api.ts'
import { ApiCallers } from './api-callers.ts'
import type { HostContext } from '../service-state.ts'

type RequestOperation = Extract<InputOperation, { f: 'request' }>

export class StepSender {
  readonly api: ApiCallers | undefined
  private readonly context: HostContext
  private readonly definition: ResolvedService
  private readonly feeds: TrialFeeds
  /** Undefined if the plan has only requests. */
  private readonly producer: RecordedProducer | undefined
  readonly caller: Caller
  /** For each entity, the responses to its requests by their names. */
  private readonly entities = new Map<number, Map<string, StepResponse>>()

  constructor(context: HostContext, definition: ResolvedService, feeds: TrialFeeds) {
    this.context = context
    this.definition = definition
    this.feeds = feeds
    const hasRecords = context.operations.some(operation => operation.f === 'send' || isEntityStep(operation))
    this.producer = hasRecords ? new RecordedProducer(context, feeds.payload) : undefined
    this.caller = new Caller(context, definition)
    this.api = definition.api && new ApiCallers(context, definition)
  }

  /** Waits for the acknowledgement or the response. @returns whether the next step of an entity may follow */
  *send(operation: InputOperation): Task<boolean> {
    const entity = operation.input?.entity
    if (operation.f === 'request' && isCall(this.definition, operation)) {
      yield* this.api!.call(operation, this.caller.instances.get(operation.id))
      return true
    }
    if (entity === undefined) {
      if (operation.f === 'send') return yield* this.producer!.send(operation).wait()
      const outcome = yield* this.startRequest(operation)
      return outcome !== undefined && typeof (yield* outcome.wait()) !== 'string'
    }
    if (!this.entities.has(entity.firstId)) this.entities.set(entity.firstId, new Map())
    const responses = this.entities.get(entity.firstId)!
    if (referencesIn(operation.input!.data).some(name => !responses.has(name))) return false
    const step = resolveReferences(storedParts<StoredStep>(operation), responses)
    return yield* operation.f === 'send' ? this.produce(operation, step) : this.request(operation, step, responses)
  }

  /** Sends a request that belongs to no entity. @returns undefined if no instance listens in time */
  startRequest(operation: RequestOperation): Task<Future<Outcome> | undefined> {
    const { definition } = this
    const request = findRequest(definition, operation.route)
    if (request === undefined)
      throw new TrialError(
        'config',
        `service '${definition.name}' has no request '${operation.route}'`,
        'the plan was made with another version of the definition',
      )
    const body = this.feeds.input.get(operation.id)?.value
    return this.caller.send(operation, request, () => requestOf(request, FIRST_ID + operation.id, body))
  }

  *readOlderItems(): Task<void> {
    if (this.api !== undefined) yield* this.api.readOlderItems()
  }

  *close(): Task<void> {
    if (this.producer !== undefined) yield* this.producer.close()
  }

  private *produce(operation: SendOperation, step: StoredStep): Task<boolean> {
    const { feeds, context } = this
    feeds.input.set(operation.id, recordOfStep(this.definition, operation, step))
    try {
      encodeRecord(operation, feeds.payload)
    } catch (error) {
      const what = `a step for topic '${operation.topic}' cannot be encoded: ${messageOf(error)}`
      throw new TrialError('config', what, 'its value, with the fields of `fromResponse`, must fit the schema')
    }
    if (context.env.isTraced) feeds.observeSends(context.env, [operation])
    return yield* this.producer!.send(operation).wait()
  }

  private *request(operation: RequestOperation, step: StoredStep, responses: Map<string, StepResponse>): Task<boolean> {
    const { name = '', checked = true } = step
    const pending = yield* this.caller.send(operation, step, () => requestOfStep(this.definition, operation, step))
    const outcome = pending === undefined ? 'no instance listens' : yield* pending.wait()
    this.context.runState.stepOutcomes.push({ route: operation.route, isChecked: checked, outcome })
    if (typeof outcome === 'string') return false
    if (isAccepted(outcome.status) && !isCutOff(outcome)) responses.set(name, outcome)
    else responses.delete(name)
    return isAccepted(outcome.status) || (!checked && outcome.status < 500)
  }
}
