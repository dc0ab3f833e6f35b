/**
 * Generates the calls of a model-based API test. Each call gets a time, a caller, a key and an argument, and is added
 * to the trial's plan as an HTTP request.
 */
import fc, { type Arbitrary } from 'fast-check'
import { canonicalText } from '../../../../checkers/linearizability/model.ts'
import { consumerSpec, operationCount } from '../../../../workloads/draft-parts.ts'
import {
  containsArbitrary,
  evaluate,
  generatePart,
  NESTED_ARBITRARY,
} from '../../../../workloads/user/input/record-parts.ts'
import { generateUsable, storedParts, UnusableValue } from '../../../../workloads/user/input/store-input.ts'
import { refuseLostContent, storeData } from '../../../../workloads/user/input/stored-data.ts'
import { rootOf } from '../../../base/seeded-random.ts'
import { map, type Shrinkable } from '../../../base/shrinkable.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import type { WorkloadDraft, WorkloadShape } from '../../../config/workload.ts'
import type { InputDefinition } from '../../definition/input/generate-entity.ts'
import { checkIds } from '../../definition/input/value-rules.ts'
import { CALLER_HOST } from '../requests/sent-requests.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { apiOf, asJson, type CallOperation, type StoredCall } from './service-api.ts'

/** Calls come in bursts on one key, because a stale read needs a write shortly before it. */
const BURST = { least: 3, most: 9 }
/** Each burst picks one of these as the longest pause between its calls. With 0, all callers are busy at once. */
const PAUSES_US = [0, 2, 20, 200].map(msToUs)
/** This number is divisible by 1 to 7, so calls spread evenly over any usual number of instances. */
const INSTANCE_CHOICES = 420

type Defined = Pick<InputDefinition, 'definition'>

export const storedCall = (operation: CallOperation): StoredCall => storedParts(operation) as StoredCall

export function withCalls(drafts: Arbitrary<WorkloadDraft>, service: InputDefinition, shape: WorkloadShape) {
  const { name, api, inputCounts } = service.definition
  if (api === undefined) return drafts
  const { minLength: min, maxLength: max } = operationCount(shape, {
    closeUp: inputCounts.calls,
    full: inputCounts.calls,
  })
  return fc.tuple(drafts, fc.integer({ min, max }), fc.nat()).map(([draft, count, seed]): WorkloadDraft => {
    const { clients, operations, called = [] } = draft
    const firstId = Math.max(-1, ...operations.map(({ id }) => id)) + 1
    const calls = new CallGenerator(service, seed).calls(count, firstId, shape.chaosUs)
    const hosts = operations.flatMap(one => (one.f === 'run' && one.script === (api.service ?? name) ? one.client : []))
    return {
      ...draft,
      clients: clients.some(({ host }) => host === CALLER_HOST)
        ? clients
        : [...clients, consumerSpec(shape, CALLER_HOST)],
      operations: [...operations, ...calls].sort((a, b) => a.at - b.at),
      called: [...new Set([...called, ...hosts])],
    }
  })
}

/** Generates the calls of one run. */
export class CallGenerator {
  private readonly service: Defined
  private readonly seed: number
  private readonly written = new Set<string>(['null'])

  /** @param earlier calls whose values must not be written again */
  constructor(service: Defined, seed: number, earlier: readonly CallOperation[] = []) {
    this.service = service
    this.seed = seed
    for (const call of earlier) this.written.add(canonicalText(storedCall(call).value))
  }

  /**
   * Returns the calls sorted by time, with ascending ids. Each operation is used once before any is chosen at random.
   */
  calls(count: number, firstId: number, withinUs: Micros): readonly CallOperation[] {
    const { keys, functions, definition } = apiOf(this.service.definition)!
    const { callers = 3, sticky = false } = definition
    const { random } = rootOf(`${this.seed}/${firstId}/calls`)
    const oneOf = <T>(all: readonly T[]): T => all[random.nextInt(0, all.length - 1)]!
    const drafts: (Omit<StoredCall, 'value'> & { readonly at: Micros; readonly route: string })[] = []
    while (drafts.length < count) {
      const key = oneOf(keys)
      const pauseUs = oneOf(PAUSES_US)
      let at = random.nextInt(0, withinUs)
      for (let left = random.nextInt(BURST.least, BURST.most); left > 0 && drafts.length < count; left--) {
        const caller = random.nextInt(1, callers)
        const instance = sticky ? caller : random.nextInt(0, INSTANCE_CHOICES - 1)
        at = Math.min(withinUs, at + random.nextInt(0, pauseUs))
        drafts.push({ at, route: functions[drafts.length] ?? oneOf(functions), caller, key, instance })
      }
    }
    return drafts
      .sort((a, b) => a.at - b.at)
      .map(({ at, route, ...call }, index) => {
        const input = { data: storeData(call), seed: this.seed }
        return this.withArgument({ id: firstId + index, at, client: CALLER_HOST, f: 'request', route, input })
      })
  }

  private withArgument(operation: CallOperation): CallOperation {
    const { service, written } = this
    const api = apiOf(service.definition)!
    return generateUsable(
      `the argument of ${operation.route} for service '${service.definition.name}'`,
      this.seed,
      seed => {
        const generated = generateCall(service, operation, seed).value
        if (!api.needsUniqueValues || operation.route === 'read') return generated
        const text = canonicalText(storedCall(generated).value)
        if (written.has(text))
          throw new UnusableValue(`${api.consistency.join(' and ')} needs a new value for each write, as of fc.uuid()`)
        written.add(text)
        return generated
      },
    )
  }
}

/** Generates a value for the call's `argument`. The result also offers smaller values, for shrinking a failure. */
export function generateCall(service: Defined, operation: CallOperation, seed: number) {
  const { definition } = service
  const id = FIRST_ID + operation.id
  const source = evaluate(definition.api!.operations[operation.route]!.argument, id, null)
  return map(generatePart(source, `${seed}/${id}/argument`), (given): CallOperation => {
    if (containsArbitrary(given)) throw new Error(`it has an arbitrary in a field; ${NESTED_ARBITRARY}`)
    refuseLostContent({ argument: given })
    const value = asJson(given)
    checkIds(definition, id, { value: [value] }, undefined)
    return { ...operation, input: { data: storeData({ ...storedCall(operation), value }), seed } }
  }) satisfies Shrinkable<CallOperation>
}
