/** Tells a finding of the checker in the terms of the dumps: records by topic, partition, offset and line. */
import type { Finding } from '../../../checkers/contract.ts'
import { shortened } from '../../base/text/shortened.ts'
import { count } from '../../base/text/words.ts'
import type { CheckedPairs } from './check-pairs.ts'
import type { Pairing } from '../../../checkers/pairing/pair-records.ts'
import type { Dump, KeptRecord } from '../../formats/dumps/read-dump.ts'

export interface ComparedDumps {
  readonly input: Dump
  readonly output: Dump
  readonly ids: readonly string[]
  readonly pairing: Pairing<KeptRecord>
}

/** A finding lists at most this many records of each dump. */
const LISTED_RECORDS = 4

/** `offset 5 of orders-0`, or as much of it as the dump tells. */
export function placeOf({ of: { topic, partition }, offset, line }: KeptRecord, { path }: Dump): string {
  if (partition === undefined || offset === undefined) return `line ${line} of '${path}'`
  return `offset ${offset} of ${topic === undefined ? `partition ${partition}` : `${topic}-${partition}`}`
}

export function dumpFindings(found: CheckedPairs['found'], dumps: ComparedDumps): Finding[] {
  const { input, output, ids, pairing } = dumps
  const wanted = found.map(({ pair }) => pair.record.id)
  const inputsById = recordsWith(wanted, input)
  const outputsById = recordsWith(wanted, output)
  const findings = found.map(({ finding: { anomaly, checker, status, guarantee }, pair: { record } }): Finding => {
    const inputs = inputsById.get(record.id)!
    const outputs = outputsById.get(record.id)!
    const inputCount = pairing.inputs[record.id]!
    const outputCount = pairing.outputs[record.id]!
    // A whole value may be confidential.
    const id = input.id === 'value' || output.id === 'value' ? null : shortened(ids[record.id]!, 80)
    const name = id === null ? 'this value' : `the id ${JSON.stringify(id).slice(1, -1)}`
    const step = (dump: Dump, side: string) => (one: KeptRecord) => {
      const place = placeOf(one, dump)
      const line = `line ${one.line} of '${dump.path}'`
      return { text: `The ${side} at ${place}${place === line ? '' : ` (${line})`} has ${name}.` }
    }
    const { topic, partition } = record.of
    return {
      anomaly,
      checker,
      status,
      guarantee,
      title: titleOf(placeOf(record, inputCount === 0 ? output : input), inputCount, outputCount),
      steps: [...inputs.map(step(input, 'input')), ...outputs.map(step(output, 'output'))],
      contradiction:
        `Each input should have one output; however, ${name} is in ${count(inputCount, 'input')} and in ` +
        `${count(outputCount, 'output')}.`,
      evidence: {
        id,
        inputs: inputCount,
        outputs: outputCount,
        inputRecords: inputs.map(evidenceOf),
        outputRecords: outputs.map(evidenceOf),
      },
      ...(topic !== undefined && partition !== undefined && { key: `${topic}-${partition}` }),
      ...(record.offset !== undefined && { offset: record.offset }),
    }
  })
  return [...findings.filter(({ status }) => status === 'bad'), ...findings.filter(({ status }) => status !== 'bad')]
}

function titleOf(place: string, inputs: number, outputs: number): string {
  if (inputs === 0) return `The output at ${place} has no input.`
  const has = outputs === 0 ? 'no output' : count(outputs, 'output')
  if (inputs === 1) return `The input at ${place} has ${has}.`
  return `The input at ${place} and ${count(inputs - 1, 'other')} with its id have ${has}.`
}

function evidenceOf({ of: { topic, partition }, offset, line }: KeptRecord) {
  return { topic: topic ?? null, partition: partition ?? null, offset: offset ?? null, line }
}

function recordsWith(ids: readonly number[], { partitions }: Dump): ReadonlyMap<number, readonly KeptRecord[]> {
  const byId = new Map(ids.map(id => [id, [] as KeptRecord[]]))
  for (const { records } of partitions)
    for (const record of records) {
      const listed = byId.get(record.id)
      if (listed !== undefined && listed.length < LISTED_RECORDS) listed.push(record)
    }
  return byId
}
