/**
 * Finds the write that gave a row, key or URL its expected state, and the later write that replaced it. Writes are
 * looked up by their target, because the harmful one need not contain the id of any record.
 */
import { builtInEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import type { StateEvidence } from '../../checkers/sinks.ts'
import { parseSink } from '../../src/base/sink-name.ts'
import { reportsMissingResult } from './finding-fields.ts'
import { rowActivity } from './row-activity.ts'
import { hasCell, hasValue, textsOf, touchesSink } from './row-match.ts'
import { isDelete } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { idsIn } from './observed-events.ts'
import { mayHaveWritten, type ServiceOperation, operationLog } from './operation-log.ts'

export interface Replacement {
  /** A phrase such as `sku 7 in table products`, or a URL. */
  readonly target: string
  readonly correct: ServiceOperation
  readonly replacing: ServiceOperation
}

export const isRemoval = ({ query, template }: ServiceOperation): boolean =>
  query ? isDelete(query.data) : template === 'DELETE'

const contains = (write: ServiceOperation, value: string | null, column = ''): boolean =>
  value === null || value === '' || textsOf(write).some(text => hasCell(text, [column, value]))

/** Returns the URL whose content the call replaces. Other methods add to what is there. */
const urlOf = ({ kind, template, contents }: ServiceOperation): string | undefined =>
  kind === 'call' && (template === 'PUT' || template === 'DELETE') ? contents[0]!.split(' ', 1)[0] : undefined

/** A write takes effect when its transaction commits, which need not be in the order in which writes were sent. */
const inOrderOfEffect = (works: readonly ServiceOperation[]): ServiceOperation[] =>
  works.filter(mayHaveWritten).sort((a, b) => a.settledIndex - b.settledIndex || a.index - b.index)

export function findReplacement(run: ServiceRun): Replacement | undefined {
  const state = stateEvidenceOf(run.finding)
  if (state === undefined) return reportsMissingResult(run.finding) ? ofRecord(run) : undefined
  if (state.difference === 'repeated') return undefined
  return parseSink(state.place).kind === 'call' ? ofUrl(state, run) : ofRow(state, run)
}

/** A target may pass through its final state early, as when it gets A, B and A. If the last A is lost, B is correct. */
const isInTurn = ({ deliveries }: ServiceOperation, replacing: ServiceOperation, lastId: number): boolean =>
  deliveries.length > 0 &&
  deliveries.every(({ input }) => Number(input.id) < lastId) &&
  replacing.deliveries.every(({ input }) => Number(input.id) > Number(deliveries[0]!.input.id))

function ofUrl({ place, row, values, difference, writers }: StateEvidence, run: ServiceRun): Replacement | undefined {
  const calls = inOrderOfEffect(operationLog(run).operations).filter(urlOf)
  const wanted = [...Object.values(row), ...values.map(({ expected }) => expected)]
  const named = calls.findLast(one => touchesSink(one, place) && wanted.every(value => contains(one, value)))
  if (named === undefined || wanted.length === 0) return undefined
  const target = urlOf(named)!
  const history = calls.filter(one => urlOf(one) === target)
  const replacing = history.at(-1)!
  // An unexpected call is the harmful one itself, and has replaced a call with the other method.
  const correct = difference === 'unexpected' ? history.findLast(({ template }) => template !== named.template) : named
  if (correct?.effect !== 'done' || correct === replacing) return undefined
  return isInTurn(correct, replacing, Math.max(...writers.map(({ id }) => id)))
    ? undefined
    : { target, correct, replacing }
}

function ofRow(state: StateEvidence, run: ServiceRun): Replacement | undefined {
  const { accesses, inputs, deliveries } = rowActivity(state, operationLog(run))
  const history = inOrderOfEffect(accesses)
  const replacing = history.findLast(one => leavesActual(one, state))
  if (replacing === undefined) return undefined
  const right = history.findLast(one => one !== replacing && one.effect === 'done' && leavesExpected(one, state))
  if (right === undefined || history.indexOf(right) > history.indexOf(replacing)) return undefined
  if (textsOf(right).join() === textsOf(replacing).join()) return undefined
  // A row's writers do not include the records before its last deletion, and a row that should be gone has none.
  const [first, second] = [right, replacing].map(write =>
    write.deliveries.length > 0 && !isRemoval(write)
      ? write
      : operationLog(run).operations.find(one => one.contents === write.contents)!,
  ) as [ServiceOperation, ServiceOperation]
  const lastId = Math.max(...inputs.map(({ id }) => Number(id)))
  const hasLostWrite = accesses.some(
    one => one.isWrite && one.index > replacing.index && one.effect !== 'done' && leavesExpected(one, state),
  )
  const { record } = deliveries.find(({ input: writer }) => Number(writer.id) === lastId) ?? {}
  const input = (record && run.timeline.partitions[record.partition]?.records[record.offset]) ?? ''
  const isFromLastInput = state.values.some(
    ({ actual, expected }) => actual && expected && hasValue(input, actual) && !hasValue(input, expected),
  )
  return isInTurn(first, second, lastId) || hasLostWrite || isFromLastInput
    ? undefined
    : { target: rowName(state), correct: first, replacing: second }
}

function leavesExpected(write: ServiceOperation, { difference, values, diff }: StateEvidence): boolean {
  if (difference === 'unexpected' || isRemoval(write)) return difference === 'unexpected' && isRemoval(write)
  if (difference === 'missing') return idsIn(diff.join(' ')).every(id => contains(write, id))
  return (
    values.some(({ expected }) => expected) && values.every(({ column, expected }) => contains(write, expected, column))
  )
}

function leavesActual(write: ServiceOperation, { difference, values }: StateEvidence): boolean {
  if (difference === 'missing' || isRemoval(write)) return difference === 'missing' && isRemoval(write)
  return values.every(({ column, actual }) => contains(write, actual, column))
}

function rowName({ place, row }: StateEvidence): string {
  const cells = Object.entries(row).map(([column, value]) => `${column} ${value}`)
  return cells.length === 0 ? place : `${cells.join(', ')} in ${place}`
}

/** The check of ids names no row, so the record's id stands for it. */
function ofRecord(run: ServiceRun): Replacement | undefined {
  const { id, missed = [] } = builtInEvidence(run.finding)
  const writes = inOrderOfEffect(operationLog(run).operations)
  // A service deletes locks and rows of an outbox on purpose, so the sink must be one that is known to lack the record.
  for (const sink of missed) {
    const history = writes.filter(one => one.query && one.ids.includes(String(id)) && touchesSink(one, sink))
    const [correct, replacing] = [history.findLast(one => !isRemoval(one)), history.at(-1)]
    if (correct?.effect === 'done' && replacing !== correct)
      return { target: `the id ${id} in ${sink}`, correct, replacing: replacing! }
  }
  return undefined
}
