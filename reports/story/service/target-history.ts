/**
 * Finds the write that gave a target (a row, a key or a URL) its expected state, and the later write that replaced it.
 * Writes are looked up by their target, because the harmful one need not contain the id of any record.
 */
import { builtInEvidence, stateEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { StateEvidence } from '../../../checkers/sinks.ts'
import { parseSink } from '../../../src/base/names/sink-name.ts'
import { reportsMissingResult } from '../finding-fields.ts'
import { rowActivity } from './row-activity.ts'
import { hasCell, hasValue, textsOf, touchesSink } from './row-match.ts'
import { isDelete } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { idsIn } from '../observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog } from './attempt-log.ts'

export interface Replacement {
  /** A phrase such as `sku 7 in table products`, or a URL. */
  readonly target: string
  /** The write that left the expected state. */
  readonly correct: ServiceAttempt
  readonly replacing: ServiceAttempt
}

/** Returns whether the attempt deletes a row or a key, or is an HTTP DELETE. */
export const isRemoval = ({ query, template }: ServiceAttempt): boolean =>
  query ? isDelete(query.data) : template === 'DELETE'

const contains = (write: ServiceAttempt, value: string | null, column = ''): boolean =>
  value === null || value === '' || textsOf(write).some(text => hasCell(text, [column, value]))

/** Returns the URL whose content a PUT or a DELETE replaces. Other methods only add to what is there. */
const urlOf = ({ kind, template, contents }: ServiceAttempt): string | undefined =>
  kind === 'call' && (template === 'PUT' || template === 'DELETE') ? contents[0]!.split(' ', 1)[0] : undefined

/** A write takes effect when its transaction commits, which need not be in the order in which writes were sent. */
const inOrderOfEffect = (attempts: readonly ServiceAttempt[]): ServiceAttempt[] =>
  attempts.filter(mayHaveWritten).sort((a, b) => a.settledIndex - b.settledIndex || a.index - b.index)

export function findReplacement(run: ServiceRun): Replacement | undefined {
  const state = stateEvidenceOf(run.finding)
  if (state === undefined) return reportsMissingResult(run.finding) ? replacementById(run) : undefined
  if (state.difference === 'repeated') return undefined
  return parseSink(state.place).kind === 'call' ? replacementOfUrl(state, run) : replacementOfRow(state, run)
}

/**
 * Returns whether the two writes follow the order of their inputs, so that the replacement is not the mistake. A target
 * may pass through its final state early:
 * 1. Input 1 writes A, which is also the expected final state.
 * 2. Input 2 correctly replaces it with B.
 * 3. Input 3 should write A again, but is lost. That loss is the mistake.
 */
const isInInputOrder = ({ deliveries }: ServiceAttempt, replacing: ServiceAttempt, lastId: number): boolean =>
  deliveries.length > 0 &&
  deliveries.every(({ input }) => Number(input.id) < lastId) &&
  replacing.deliveries.every(({ input }) => Number(input.id) > Number(deliveries[0]!.input.id))

function replacementOfUrl(
  { place: sink, row, values, difference, writers }: StateEvidence,
  run: ServiceRun,
): Replacement | undefined {
  const calls = inOrderOfEffect(attemptLog(run).attempts).filter(urlOf)
  const wanted = [...Object.values(row), ...values.map(({ expected }) => expected)]
  const matching = calls.findLast(call => touchesSink(call, sink) && wanted.every(value => contains(call, value)))
  if (matching === undefined || wanted.length === 0) return undefined
  const target = urlOf(matching)!
  const history = calls.filter(call => urlOf(call) === target)
  const replacing = history.at(-1)!
  // An unexpected call is the harmful one itself, and has replaced a call with the other method.
  const correct =
    difference === 'unexpected' ? history.findLast(({ template }) => template !== matching.template) : matching
  if (correct?.effect !== 'done' || correct === replacing) return undefined
  return isInInputOrder(correct, replacing, Math.max(...writers.map(({ id }) => id)))
    ? undefined
    : { target, correct, replacing }
}

function replacementOfRow(state: StateEvidence, run: ServiceRun): Replacement | undefined {
  const { accesses, inputs, deliveries } = rowActivity(state, attemptLog(run))
  const history = inOrderOfEffect(accesses)
  const replacing = history.findLast(write => leavesActual(write, state))
  if (replacing === undefined) return undefined
  const correct = history.findLast(
    write => write !== replacing && write.effect === 'done' && leavesExpected(write, state),
  )
  if (correct === undefined || history.indexOf(correct) > history.indexOf(replacing)) return undefined
  if (textsOf(correct).join() === textsOf(replacing).join()) return undefined
  // A row's `writers` omit the records before its last deletion, and a row that should be gone has none. Such a write
  // has lost its deliveries in `rowActivity`, so look it up again in the full log.
  const [first, second] = [correct, replacing].map(write =>
    write.deliveries.length > 0 && !isRemoval(write)
      ? write
      : attemptLog(run).attempts.find(attempt => attempt.contents === write.contents)!,
  ) as [ServiceAttempt, ServiceAttempt]
  const lastId = Math.max(...inputs.map(({ id }) => Number(id)))
  // The replacement is not to blame if a later correct write failed, or if the last input itself has the actual value.
  const hasLostWrite = accesses.some(
    access =>
      access.isWrite && access.index > replacing.index && access.effect !== 'done' && leavesExpected(access, state),
  )
  const { record } = deliveries.find(({ input }) => Number(input.id) === lastId) ?? {}
  const lastValue = (record && run.timeline.partitions[record.partition]?.records[record.offset]) ?? ''
  const isFromLastInput = state.values.some(
    ({ actual, expected }) => actual && expected && hasValue(lastValue, actual) && !hasValue(lastValue, expected),
  )
  return isInInputOrder(first, second, lastId) || hasLostWrite || isFromLastInput
    ? undefined
    : { target: rowName(state), correct: first, replacing: second }
}

/** Returns whether the write would leave the row as the reference run has it. */
function leavesExpected(write: ServiceAttempt, { difference, values, diff }: StateEvidence): boolean {
  if (difference === 'unexpected' || isRemoval(write)) return difference === 'unexpected' && isRemoval(write)
  if (difference === 'missing') return idsIn(diff.join(' ')).every(id => contains(write, id))
  return (
    values.some(({ expected }) => expected) && values.every(({ column, expected }) => contains(write, expected, column))
  )
}

/** Returns whether the write would leave the row as the failing run has it. */
function leavesActual(write: ServiceAttempt, { difference, values }: StateEvidence): boolean {
  if (difference === 'missing' || isRemoval(write)) return difference === 'missing' && isRemoval(write)
  return values.every(({ column, actual }) => contains(write, actual, column))
}

function rowName({ place: sink, row }: StateEvidence): string {
  const cells = Object.entries(row).map(([column, value]) => `${column} ${value}`)
  return cells.length === 0 ? sink : `${cells.join(', ')} in ${sink}`
}

/** A finding about a missing record names no row, so the record's id identifies the target. */
function replacementById(run: ServiceRun): Replacement | undefined {
  const { id, missed = [] } = builtInEvidence(run.finding)
  const writes = inOrderOfEffect(attemptLog(run).attempts)
  // A service deletes locks and outbox rows on purpose, so the sink must be one that is known to lack the record.
  for (const sink of missed) {
    const history = writes.filter(write => write.query && write.ids.includes(String(id)) && touchesSink(write, sink))
    const correct = history.findLast(write => !isRemoval(write))
    const replacing = history.at(-1)
    if (correct?.effect === 'done' && replacing !== correct)
      return { target: `the id ${id} in ${sink}`, correct, replacing: replacing! }
  }
  return undefined
}
