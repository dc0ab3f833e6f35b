/** Pairs the final logs of an input topic and an output topic, as `trial check` pairs two dumps. */
import { isUtf8 } from 'node:buffer'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'
import { fieldOf } from '../../../checkers/pairing/id-field.ts'
import { type IdentifiedRecord, type PairedRecord, Pairing } from '../../../checkers/pairing/pair-records.ts'
import { inputsSharingAnId } from '../../../checkers/pairing/shared-ids.ts'
import { exactStructureOf } from '../../../checkers/pairing/structure-of.ts'
import { coded } from '../../../checkers/verdict.ts'
import { exactJson } from '../../../src/base/files/exact-json.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { shortened } from '../../../src/base/text/shortened.ts'
import { count } from '../../../src/base/text/words.ts'
import type { ConsumedRecord } from './consumed-record.ts'
import type { DrainedLog, UserFinding } from './finished-trial.ts'
import type { PipelineChecker } from './pipeline-checker.ts'
import type { CheckersVerdict } from './run-checkers.ts'

interface FinalRecord extends IdentifiedRecord {
  readonly record: ConsumedRecord
  /** Empty: the record has no id. */
  readonly idText: string
}

export function checkPipeline(checker: PipelineChecker, log: Pick<DrainedLog, 'topics' | 'records'>): CheckersVerdict {
  const { name, input, output, id, outputId = id, semantics = 'exactly-once' } = checker
  const unknown = (code: ReasonCode, why: string) => ({ findings: [], ...coded(code, `checker '${name}': ${why}`) })
  const absent = [input, output].find(topic => !log.topics.includes(topic))
  if (absent !== undefined)
    return unknown('nothing-checked', `The workload has no topic '${absent}', only ${log.topics.join(', ')}.`)

  // Otherwise the tombstones of one topic would have no counterparts.
  const keepsTombstones = ![id, outputId].some(path => path.startsWith('value'))
  const records = Object.values(log.records)
    .flatMap(partition => partition.map(({ record }) => record!))
    .filter(({ value }) => keepsTombstones || value !== null)
  const numbers = new Map<string, number>()
  const read = (topic: string, path: string): FinalRecord[] =>
    records.filter(record => record.topic === topic).map(record => identified(record, path, numbers))
  const inputs = read(input, id)
  const outputs = read(output, outputId)
  const withoutId = [...inputs, ...outputs].find(({ idText }) => idText === '')
  if (withoutId !== undefined) {
    const path = withoutId.record.topic === input ? id : outputId
    return unknown('malformed-history', `The record at ${placeOf(withoutId)} has no ${path}.`)
  }

  const pairing = new Pairing(asTopic(inputs), asTopic(outputs), numbers.size)
  const findings = [...pairing.pairs(true, semantics)].flatMap(pair => {
    const anomaly = anomalyOf(pair, semantics)
    return anomaly === undefined ? [] : findingOf(anomaly, pair, pairing, checker)
  })
  if (findings.length === 0 && outputs.length === 0)
    return unknown('nothing-checked', `'${inputs.length === 0 ? input : output}' has no record to compare.`)
  const sharing = inputsSharingAnId(pairing)
  if (sharing === undefined) return { findings }
  const why =
    `The inputs at ${sharing.map(placeOf).join(' and ')} differ but have the same ${id}, so a duplicate of one ` +
    'could hide the loss of the other. Choose an id that is unique.'
  return { ...unknown('malformed-history', why), findings }
}

/** The pairing needs partitions only to find inputs in flight, and a finished trial has none. */
const asTopic = (records: readonly FinalRecord[]) => ({ partitions: [{ partition: undefined, records }] })

const placeOf = ({ record: { topic, partition, offset } }: FinalRecord): string =>
  `offset ${offset} of ${partitionName(topic, partition)}`

/** Binary ids must stay different, so they are not decoded with replacement characters. */
const textOf = (data: Buffer | null): string | null => data && data.toString(isUtf8(data) ? 'utf8' : 'hex')

function identified(record: ConsumedRecord, path: string, numbers: Map<string, number>): FinalRecord {
  const key = textOf(record.key)
  const value = textOf(record.value)
  const headers = Object.fromEntries(Object.entries(record.headers).map(([name, data]) => [name, textOf(data)]))
  const parse = (text: string) => exactStructureOf(text, record.topic)
  const field = fieldOf({ key, value, headers }, path.split('.'), { parse }) ?? ''
  const idText = typeof field === 'string' ? field : exactJson(field)
  if (!numbers.has(idText)) numbers.set(idText, numbers.size)
  return { record, idText, id: numbers.get(idText)!, content: JSON.stringify([key, value]) }
}

function anomalyOf({ isInput, outputs }: PairedRecord<FinalRecord>, semantics: PipelineChecker['semantics']) {
  if (!isInput) return 'unexpected-output'
  if (outputs === 0 && semantics !== 'at-most-once') return 'missing-output'
  return outputs > 1 && semantics !== 'at-least-once' ? 'duplicate-output' : undefined
}

function findingOf(
  anomaly: string,
  pair: PairedRecord<FinalRecord>,
  pairing: Pairing<FinalRecord>,
  { input, output }: PipelineChecker,
): UserFinding {
  const { record, id, idText } = pair.record
  const inputs = pairing.inputs[id]!
  const outputs = pairing.outputs[id]!
  const shownId = shortened(idText, 80)
  const has = pair.outputs === 0 ? 'no output' : count(pair.outputs, 'output')
  return {
    anomaly,
    title: pair.isInput
      ? `The input at ${placeOf(pair.record)} has ${has} in ${output}.`
      : `The output at ${placeOf(pair.record)} has no input in ${input}.`,
    because:
      `Each input should have one output; however, the id ${shownId} is in ${count(inputs, 'input')} and in ` +
      `${count(outputs, 'output')}.`,
    evidence: { id: shownId, inputs, outputs },
    records: [record],
  }
}
