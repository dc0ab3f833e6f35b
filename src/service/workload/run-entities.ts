/**
 * Sends the steps of entities. A step waits until Kafka has acknowledged the step before it, or the service has
 * accepted it. An entity ends at a step that fails, because its later steps may rely on that one.
 */
import { all, Future, type Task } from '../../base/task.ts'
import { TrialError } from '../../base/trial-error.ts'
import { inputGroups, type InputOperation, isEntityStep } from '../../config/input.ts'
import { waitUntil } from '../../../workloads/clients/client-script.ts'
import { RecordedProducer } from '../../../workloads/clients/recorded-producer.ts'
import { encodeRecord, type SendOperation } from '../../../workloads/clients/records.ts'
import type { ClientContext } from '../../../workloads/contract.ts'
import { storedParts } from '../../../workloads/user/input/store-input.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import type { TrialFeeds } from '../feeds/trial-feeds.ts'
import type { StoredStep } from '../input/definition.ts'
import { referencesIn, resolveReferences, type StepResponse } from '../input/response-references.ts'
import { recordOfStep, requestOfStep } from '../input/step-messages.ts'
import { messageOf } from '../registry/codec.ts'
import { isAccepted } from '../requests/http-messages.ts'
import { STEP_OUTCOMES } from '../requests/sent-requests.ts'
import { Caller } from './caller.ts'
import { FIRST_ID, idsIn } from '../traces.ts'
import { usesDefaultCheck } from '../definition/checks.ts'
import { textOfBytes } from '../feeds/encoded-ids.ts'
import { toJson } from '../../../workloads/user/input/stored-data.ts'

/** Starts one task for each entity. The result completes when all of them have ended. */
export function startEntities(context: ClientContext, definition: ServiceDefinition, feeds: TrialFeeds): Future<void> {
  const { env, operations, allOperations } = context
  // A caller that was restarted does not know how far its earlier entities have come.
  const firstSteps = new Set(inputGroups(allOperations).map(([first]) => first!.id))
  const entities = inputGroups(operations.filter(isEntityStep)).filter(([first]) => firstSteps.has(first!.id))
  const sender = new StepSender(context, definition, feeds)
  const start = (task: Task<void>): Future<void> => {
    const done = new Future<void>()
    function* run(): Task<void> {
      yield* task
      done.complete()
    }
    env.spawn('entity', run())
    return done
  }
  return start(sender.closeAfter(entities.map(steps => start(sender.sendAll(steps)))))
}

class StepSender {
  private readonly context: ClientContext
  private readonly definition: ServiceDefinition
  private readonly feeds: TrialFeeds
  private readonly producer: RecordedProducer
  private readonly caller: Caller
  private readonly begin: number

  constructor(context: ClientContext, definition: ServiceDefinition, feeds: TrialFeeds) {
    this.context = context
    this.definition = definition
    this.feeds = feeds
    this.producer = new RecordedProducer(context, feeds.payload)
    this.caller = new Caller(context, definition)
    this.begin = context.env.now()
  }

  *sendAll(steps: readonly InputOperation[]): Task<void> {
    const { env, isAsked } = this.context
    if (isAsked !== undefined && !(yield* isAsked(steps[0]!.id))) return
    // Beside real processes, the times of steps count from the start of their experiment.
    const begin = isAsked === undefined ? this.begin : env.now()
    const responses = new Map<string, StepResponse>()
    for (const operation of steps) {
      yield* waitUntil(env, begin, operation.at)
      if (referencesIn(operation.input!.data).some(name => !responses.has(name))) return
      const step = resolveReferences(storedParts<StoredStep>(operation), responses)
      this.refuseEarlierIds(step, steps.slice(0, steps.indexOf(operation)))
      const sent = operation.f === 'send' ? this.send(operation, step) : this.request(operation, step, responses)
      if (!(yield* sent)) return
    }
  }

  *closeAfter(entities: readonly Future<void>[]): Task<void> {
    yield* all(entities)
    yield* this.producer.close()
  }

  /** The default check would count the side effects of this step for the earlier one, and so hide its loss. */
  private refuseEarlierIds(step: StoredStep, earlier: readonly InputOperation[]): void {
    if (!usesDefaultCheck(this.definition)) return
    const ids = idsIn(toJson(step, textOfBytes))
    if (earlier.some(({ id }) => ids.has(FIRST_ID + id) && !this.feeds.uncheckedSteps.has(FIRST_ID + id)))
      throw new TrialError(
        'config',
        'a step has the id of an earlier step from `fromResponse`, so the default check cannot tell them apart',
        'name the entity by its key and not by the id of a step, or write a `check`',
      )
  }

  private *send(operation: SendOperation, step: StoredStep): Task<boolean> {
    const { feeds, context } = this
    feeds.input.set(operation.id, recordOfStep(this.definition, operation, step))
    try {
      encodeRecord(operation, feeds.payload)
    } catch (error) {
      const what = `a step for topic '${operation.topic}' cannot be encoded: ${messageOf(error)}`
      throw new TrialError('config', what, 'its value, with the fields of `fromResponse`, must fit the schema')
    }
    if (context.env.isTraced) feeds.observeSends(context.env, [operation])
    return yield* this.producer.send(operation).wait()
  }

  private *request(
    operation: Extract<InputOperation, { f: 'request' }>,
    step: StoredStep,
    responses: Map<string, StepResponse>,
  ): Task<boolean> {
    const { name = '', checked = true } = step
    const pending = yield* this.caller.send(operation, step, () => requestOfStep(this.definition, operation, step))
    const outcome = pending === undefined ? 'no instance listens' : yield* pending.wait()
    STEP_OUTCOMES.of(this.context.outside).push({ route: operation.route, isChecked: checked, outcome })
    if (typeof outcome === 'string') return false
    // A fault may have cut the body off.
    const isCut = !outcome.isComplete && ('content-length' in outcome.headers || 'transfer-encoding' in outcome.headers)
    if (isAccepted(outcome.status) && !isCut) responses.set(name, outcome)
    else responses.delete(name)
    return isAccepted(outcome.status) || (!checked && outcome.status < 500)
  }
}
