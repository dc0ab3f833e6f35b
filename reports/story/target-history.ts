/**
 * Finds the write that gave a row, key or URL its expected state, and the later write that replaced it. Writes are
 * looked up by their target, because the harmful one need not contain the id of any record.
 */
import { builtInEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import type { StateEvidence } from '../../checkers/sinks.ts'
import { parseSink } from '../../src/base/sink-name.ts'
import { isOfMissingResult } from './finding-fields.ts'
import { rowCase } from './row-case.ts'
import { hasCell, hasValue, textsOf, touchesSink } from './row-match.ts'
import { isDelete } from './service-queries.ts'
import type { ServiceRun } from './service-steps.ts'
import { idsIn } from './user-facts.ts'
import { mayHaveChanged, type Work, workLog } from './work-log.ts'

export interface Replacement {
  /** A phrase such as `sku 7 in table products`, or a URL. */
  readonly target: string
  readonly right: Work
  readonly replacing: Work
}

export const isRemoval = ({ query, work }: Work): boolean => (query ? isDelete(query.data) : work === 'DELETE')

const contains = (write: Work, value: string | null, column = ''): boolean =>
  value === null || value === '' || textsOf(write).some(text => hasCell(text, [column, value]))

/** Returns the URL whose content the call replaces. Other methods add to what is there. */
const urlOf = ({ kind, work, contents }: Work): string | undefined =>
  kind === 'call' && (work === 'PUT' || work === 'DELETE') ? contents[0]!.split(' ', 1)[0] : undefined

/** A write takes effect when its transaction commits, which need not be in the order in which writes were sent. */
const inOrderOfEffect = (works: readonly Work[]): Work[] =>
  works.filter(mayHaveChanged).sort((a, b) => a.settled - b.settled || a.index - b.index)

export function findReplacement(run: ServiceRun): Replacement | undefined {
  const state = stateEvidenceOf(run.finding)
  if (state === undefined) return isOfMissingResult(run.finding) ? ofRecord(run) : undefined
  if (state.difference === 'repeated') return undefined
  return parseSink(state.place).kind === 'call' ? ofUrl(state, run) : ofRow(state, run)
}

/** A target may pass through its final state early, as when it gets A, B and A. If the last A is lost, B is correct. */
const isInTurn = ({ during }: Work, replacing: Work, lastId: number): boolean =>
  during.length > 0 &&
  during.every(({ writer }) => Number(writer.id) < lastId) &&
  replacing.during.every(({ writer }) => Number(writer.id) > Number(during[0]!.writer.id))

function ofUrl({ place, row, values, difference, writers }: StateEvidence, run: ServiceRun): Replacement | undefined {
  const calls = inOrderOfEffect(workLog(run).works).filter(urlOf)
  const wanted = [...Object.values(row), ...values.map(({ expected }) => expected)]
  const named = calls.findLast(one => touchesSink(one, place) && wanted.every(value => contains(one, value)))
  if (named === undefined || wanted.length === 0) return undefined
  const target = urlOf(named)!
  const history = calls.filter(one => urlOf(one) === target)
  const replacing = history.at(-1)!
  // An unexpected call is the harmful one itself, and has replaced a call with the other method.
  const right = difference === 'unexpected' ? history.findLast(({ work }) => work !== named.work) : named
  if (right?.effect !== 'done' || right === replacing) return undefined
  return isInTurn(right, replacing, Math.max(...writers.map(({ id }) => id))) ? undefined : { target, right, replacing }
}

function ofRow(state: StateEvidence, run: ServiceRun): Replacement | undefined {
  const { accesses, writers, deliveries } = rowCase(state, workLog(run))
  const history = inOrderOfEffect(accesses)
  const replacing = history.findLast(one => leavesActual(one, state))
  if (replacing === undefined) return undefined
  const right = history.findLast(one => one !== replacing && one.effect === 'done' && leavesExpected(one, state))
  if (right === undefined || history.indexOf(right) > history.indexOf(replacing)) return undefined
  if (textsOf(right).join() === textsOf(replacing).join()) return undefined
  // A row's writers do not include the records before its last deletion, and a row that should be gone has none.
  const [first, second] = [right, replacing].map(write =>
    write.during.length > 0 && !isRemoval(write)
      ? write
      : workLog(run).works.find(one => one.contents === write.contents)!,
  ) as [Work, Work]
  const lastId = Math.max(...writers.map(({ id }) => Number(id)))
  const hasLostWrite = accesses.some(
    one => one.isWrite && one.index > replacing.index && one.effect !== 'done' && leavesExpected(one, state),
  )
  const { record } = deliveries.find(({ writer }) => Number(writer.id) === lastId) ?? {}
  const input = (record && run.timeline.partitions[record.partition]?.records[record.offset]) ?? ''
  const isFromLastInput = state.values.some(
    ({ actual, expected }) => actual && expected && hasValue(input, actual) && !hasValue(input, expected),
  )
  return isInTurn(first, second, lastId) || hasLostWrite || isFromLastInput
    ? undefined
    : { target: rowName(state), right: first, replacing: second }
}

function leavesExpected(write: Work, { difference, values, diff }: StateEvidence): boolean {
  if (difference === 'unexpected' || isRemoval(write)) return difference === 'unexpected' && isRemoval(write)
  if (difference === 'missing') return idsIn(diff.join(' ')).every(id => contains(write, id))
  return (
    values.some(({ expected }) => expected) && values.every(({ column, expected }) => contains(write, expected, column))
  )
}

function leavesActual(write: Work, { difference, values }: StateEvidence): boolean {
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
  const writes = inOrderOfEffect(workLog(run).works)
  // A service deletes locks and rows of an outbox on purpose, so the sink must be one that is known to lack the record.
  for (const sink of missed) {
    const history = writes.filter(one => one.query && one.ids.includes(String(id)) && touchesSink(one, sink))
    const [right, replacing] = [history.findLast(one => !isRemoval(one)), history.at(-1)]
    if (right?.effect === 'done' && replacing !== right)
      return { target: `the id ${id} in ${sink}`, right, replacing: replacing! }
  }
  return undefined
}
