/** The records that reference producers send in a workload of `defineWorkload`. */
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { isArbitrary } from '../../../src/base/shrinkable.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import { decodeUtf8 } from '../../../src/base/text/utf8.ts'
import type { WorkloadInput, SendOperation } from '../../../src/config/input.ts'
import type { PlanOperation } from '../../../src/config/workload.ts'
import type { PayloadOf } from '../../clients/records.ts'
import type { WorkloadDefinition } from '../define-workload.ts'
import { thrownAt } from '../scripts/thrown-at.ts'
import {
  checkParts,
  describeRecord,
  encodeHeaders,
  evaluate,
  generateRecord,
  type RecordData,
  type RecordParts,
  samplePart,
} from './record-parts.ts'
import { singleInput, storedParts, storedPartsIn } from './store-input.ts'
import { bytesOf } from './stored-data.ts'
import { isError } from '../../../src/base/runtime/built-ins.ts'
import type { GeneratedClients } from '../operations/definition.ts'
import { describeOperation, finalLinesOf, generateOperation } from '../operations/generate.ts'

const encode = (data: RecordData): Uint8Array | null => (data === null ? null : Uint8Array.from(bytesOf(data)))
const textOfKey = (key: RecordData): string | null => (key === null ? null : decodeUtf8(bytesOf(key)))

export function workloadInput(definition: WorkloadDefinition, clients?: GeneratedClients): WorkloadInput {
  const value = checkedValue(definition)
  return {
    ...singleInput(
      `workload '${definition.name}'`,
      (operation, seed) => {
        if (operation.f === 'request' && clients !== undefined)
          return generateOperation(clients, operation.route, operation.id, seed)
        const { id, key } = operation as SendOperation
        envelopeOf(definition, id, key)
        return generateRecord({ ...definition, value }, { id, key, seed, textOfKey })
      },
      'an operation of',
    ),
    finalLines: finalLinesOf(clients),
    describe(operation) {
      if (operation.f === 'request') return describeOperation(operation)
      const { id, topic, key: planned } = operation
      const stored = storedParts(operation)
      const { key } = envelopeOf(definition, id, planned, stored)
      const { value: data = samplePart<RecordData>(value, id, textOfKey(key)) } = stored
      return describeRecord(topic, { ...stored, key, value: data })
    },
  }
}

function envelopeOf(given: WorkloadDefinition, id: number, planned: string | null, stored: RecordParts = {}) {
  const { key = samplePart<RecordData>(given.key ?? planned, id, planned) } = stored
  checkParts({ key })
  const { headers = samplePart(given.headers ?? {}, id, textOfKey(key)) } = stored
  return { key, ...checkParts({ headers }) } as Required<Pick<RecordParts, 'key' | 'headers'>>
}

export function workloadPayload(definition: WorkloadDefinition, operations: readonly PlanOperation[]): PayloadOf {
  const stored = storedPartsIn(operations)
  const given = checkedValue(definition)
  const payload: PayloadOf = (id, key) => {
    const { value = samplePart<RecordData>(given, id, key) } = stored.get(id) ?? {}
    return typeof value === 'string' ? value : encode(value)
  }
  if (definition.key === undefined && definition.headers === undefined && stored.size === 0) return payload
  payload.envelope = (id, planned) => {
    const { key, headers } = envelopeOf(definition, id, planned, stored.get(id))
    return { key: encode(key), headers: encodeHeaders(headers) }
  }
  return payload
}

/** The result throws TrialError('config') when the user's `value` throws, or does not give the same text again. */
function checkedValue({ name, value }: WorkloadDefinition): (id: number, key: string | null) => unknown {
  if (value === undefined) return (id, key) => JSON.stringify({ id, key })
  const refuse = (what: string): never => {
    throw new TrialError(
      'config',
      `the value of workload '${name}' ${what}`,
      '`value` returns an arbitrary, or a text that depends on its arguments only, the number of a send and its key',
    )
  }
  return (id, key) => {
    let texts: readonly unknown[] = []
    try {
      texts = [evaluate(value, id, key), evaluate(value, id, key)]
    } catch (error) {
      const place = thrownAt(error)
      const thrown = isError(error) ? `${error.name}: ${error.message}` : shownValue(error)
      refuse(`threw ${thrown}${place === undefined ? '' : ` at ${place}`}`)
    }
    const [text, again] = texts
    if (isArbitrary(text)) return text
    if (typeof text !== 'string') return refuse(`returned ${shownValue(text)} for send ${id}, which is no text`)
    if (text !== again) refuse(`returned two texts for send ${id}: ${shownValue(text)} and ${shownValue(again)}`)
    return text
  }
}
