/**
 * Turns the differences that the state comparison has found into findings. Each finding suggests the entry of `sinks`
 * that would accept it, in case the difference is intended.
 */
import type { ServiceFinding } from '../../service-finding.ts'
import { type StateEvidence, WRONG_STATE } from '../../../../checkers/sinks.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import type { SinkDefinition } from '../../definition/sink-definition.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { ANOMALY_OF } from '../acceptance/allowed-differences.ts'
import type { StateResult } from '../comparison.ts'
import { shortList } from '../../../base/text/short-list.ts'

const NOUNS = { table: 'row', collection: 'document', key: 'entry', file: 'entry', topic: 'record', call: 'call' }
const MAX_SHOWN_LENGTH = 200

/** A long value is left out whole, because a secret that is cut in two would not be masked. */
const shown = (value: string | null): string =>
  value === ''
    ? 'empty'
    : (value?.length ?? 0) > MAX_SHOWN_LENGTH
      ? `a text of ${value!.length} characters`
      : String(value)

/** Returns a text such as `balances.amount of account 7 is 24, expected 12`. */
export function differenceText({ place: sink, difference, row, values }: StateEvidence): string {
  const { kind, name } = parseSink(sink)
  const names = Object.entries(row).map(([column, value]) => `${column} ${shown(value)}`)
  const rowName = `${NOUNS[kind]}${names.length === 0 ? '' : ` with ${names.join(', ')}`}`
  if (difference === 'missing') return `${sink} lacks one ${rowName}`
  if (difference === 'repeated') return `${sink} has one ${rowName} too many`
  if (difference === 'unexpected') return `${sink} has an unexpected ${rowName}`
  const { column, expected, actual } = values[0]!
  const subject = kind === 'table' && !name.includes(' ') ? `${name}.${column}` : `${column} in ${sink}`
  const ofRow = names.length === 0 ? '' : ` of ${names.join(', ')}`
  return `${subject}${ofRow} is ${shown(actual)}, expected ${shown(expected)}`
}

/** Returns one entry of `sinks` that accepts all differences of the sink, or '' if any of them may be harmful. */
function suggestedSinksEntry(sink: string, { differences, unused }: StateResult, sinks: Sinks): string {
  if (unused.includes(sink)) return sinks.line(sink, { role: 'bookkeeping' })
  const ofSink = differences.filter(({ place }) => place === sink)
  // No entry may hide a loss, a wrong value from the input, or copies that contradict each other.
  if (ofSink.some(one => one.difference === 'missing' || one.drift === 'deficit' || one.mayBeStale || one.shortTopics))
    return ''
  if (ofSink.some(({ isFromInput, drift }) => isFromInput && drift !== 'surplus')) return ''
  if (ofSink.some(({ differsIn }) => differsIn)) return ''
  if (ofSink.every(({ areCopies }) => areCopies)) return sinks.line(sink, { delivery: 'at-least-once' })
  const allowed = ofSink.flatMap(({ difference, drift, isFromInput }): NonNullable<SinkDefinition['allowed']> => {
    if (isFromInput) return ['handled-twice']
    if (difference === 'unexpected') return [drift === 'surplus' ? 'handled-twice' : WRONG_STATE]
    return difference === 'changed' ? [] : [ANOMALY_OF[difference]]
  })
  const ignore = ofSink.flatMap(({ values, isFromInput }) => (isFromInput ? [] : values.map(({ column }) => column)))
  return sinks.line(sink, { allowed, ignore })
}

export function stateFindings(
  state: StateResult,
  sinks: Sinks,
): readonly ServiceFinding<'never-handled' | 'handled-twice' | 'wrong-state'>[] {
  return state.differences.map(evidence => {
    const isSum = state.coverage.some(({ sink, method }) => sink === evidence.place && method === 'sums')
    return {
      anomaly: ANOMALY_OF[evidence.difference],
      title: `${isSum ? `The sum of ${differenceText({ ...evidence, row: {} })}` : differenceText(evidence)}.`,
      because:
        'The service reaches another state when it gets the same input without faults, one step at a time.' +
        (evidence.differsIn ? ` The copies differ in ${shortList(evidence.differsIn)}.` : ''),
      evidence: { ...evidence, accept: suggestedSinksEntry(evidence.place, state, sinks) },
      records: evidence.writers.flatMap(({ topic, partition, offset }) =>
        topic === undefined ? [] : { topic, partition: partition!, offset: offset! },
      ),
    }
  })
}
