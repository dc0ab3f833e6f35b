/** Reads from a finding about a property suite which operations and values it is about. */
import { isDeepStrictEqual } from 'node:util'
import { CHECK_FAILED } from '../../checkers/check-failed.ts'
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import type { History, Json } from '../../src/history/operation.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { impossibleOperation } from '../history/cycle-story.ts'
import type { ServiceRun } from '../story/service/service-run.ts'
import type { FindingQuestion } from './chain.ts'
import { covers } from './consulted.ts'
import { effectsOf, executionIndexOf, isAcknowledged, isAssignment, isRequest, mayHaveWritten } from './effects.ts'
import { type SuiteOperation, nameOfOperation, operationsIn } from './operations.ts'
import { isDirect, type Trail, trailsOf } from './trails.ts'
import { hasValues, valuesIn, valuesOf } from './values.ts'

export type SuiteRun = ServiceRun & { readonly history: History; readonly plan: Plan }

export const operationOf = (trail: Trail): SuiteOperation => trail.origin.operation!

/** The element, message or id that a built-in checker of collections reports. */
export function namedValue(finding: Pick<Finding, 'evidence'>): Json | undefined {
  const { element, message, id } = evidenceOf(finding)
  return [element, message, id].find(one => one !== undefined) as Json | undefined
}

/** Returns undefined unless the finding is about recorded operations. */
export function suiteQuestion(run: SuiteRun): FindingQuestion | undefined {
  const { finding, inputs = [] } = run
  const { historyChecker, isUsers, isBuiltIn, records } = finding
  // The check of a workload's scripts, or of a service with other input, is about records rather than operations.
  const isModule = inputs.length === 0 && !run.timeline.events.some(({ code }) => code === 'call-begun')
  const isOfCheck = isUsers === true && isBuiltIn !== true && isModule
  if (records !== undefined || (historyChecker === undefined && !isOfCheck)) return undefined
  const origins = operationsIn(run).map(operation => ({
    name: nameOfOperation(operation),
    values: valuesOf(operation.invoked.value),
    since: operation.begin.index,
    operation,
  }))
  if (origins.length === 0) return undefined
  const trails = trailsOf(origins, effectsOf(run))
  const steps = finding.steps.filter(({ time }) => time === undefined)
  const named = trails.filter(trail => steps.some(({ operation }) => isAt(operationOf(trail), operation)))
  const isStall = finding.anomaly === 'no-progress' && historyChecker?.isBuiltIn === true
  const value = historyChecker?.isBuiltIn === true ? namedValue(finding) : undefined
  const readers = isStall ? named : readersOf(named, value, finding)
  const writers = isStall ? [] : writersOf(trails, readers, value, run)
  return { trails, named, readers, writers, isStall, ...(value !== undefined && { value }) }
}

export const isAt = ({ invoked, completed }: SuiteOperation, index: number | undefined): boolean =>
  index !== undefined && (invoked.index === index || completed?.index === index)

/** A client performs the operations of the plan first, so any further one was added to test its recovery. */
export function isAddedByTrial(trail: Trail, trails: readonly Trail[], { operations }: Plan): boolean {
  const { node, value } = operationOf(trail).invoked
  const own = operations.filter(({ client }) => client === node)
  const nth = trails.filter(one => operationOf(one).invoked.node === node).indexOf(trail)
  return (
    value !== null &&
    own.some(one => one.f === 'run' && one.recovers) &&
    nth >= own.filter(({ f }) => f === 'request').length
  )
}

const hasValue = ({ origin }: Trail, value: Json): boolean =>
  origin.values.length > 0 && valuesOf(value).every(one => origin.values.includes(one))

function readersOf(named: readonly Trail[], value: Json | undefined, finding: Finding): readonly Trail[] {
  const byEnd = named.toSorted((a, b) => operationOf(a).until - operationOf(b).until)
  if (value !== undefined) return byEnd.filter(trail => !hasValue(trail, value))
  const impossible = finding.historyChecker?.isBuiltIn === true ? impossibleOperation(finding) : undefined
  return impossible === undefined ? byEnd.slice(-1) : named.filter(trail => isAt(operationOf(trail), impossible))
}

/** If operations read and replace a whole value, the first one that wrote it without the element has removed that. */
function overwriterOf(writer: Trail, trails: readonly Trail[], value: Json): Trail | undefined {
  const requestsOf = ({ links }: Trail) =>
    links
      .filter(isDirect)
      .map(({ effect }) => effect)
      .filter(isRequest)
  const own = requestsOf(writer)
  const write = own.findLast(one => one.outcome === 'done' && isAssignment(one))
  const read = write && own.find(one => one.index < write.index && write.writes.some(one.reads))
  if (write === undefined || read === undefined) return undefined
  const later = trails.flatMap(trail => {
    const requests = requestsOf(trail)
    const other = requests.find(
      one => one.shape === write.shape && one.outcome === 'done' && one.settled > write.settled,
    )
    const removes =
      other !== undefined && !hasValues(other.given, value) && requests.some(one => one.given === read.given)
    return removes ? { trail, at: other.settled } : []
  })
  return later.toSorted((a, b) => a.at - b.at)[0]?.trail
}

const isTroubled = (trail: Trail): boolean =>
  (operationOf(trail).completed?.type ?? 'info') === 'info' ||
  trail.links.some(({ effect }) => isRequest(effect) && !isAcknowledged(effect))

/** The values that the diff of a failed assertion has only on its actual side. */
function unexpectedValues(finding: Finding): string[] {
  const { diff } = evidenceOf(finding)
  // A user's own finding may have anything in that field.
  const lines = Array.isArray(diff) ? diff.map(String) : []
  const [actual, others] = [true, false].map(isActual =>
    valuesIn(lines.filter(line => line.startsWith('+') === isActual).join('\n')),
  )
  return [...actual!].filter(value => !others!.has(value))
}

function lastWriterOf(value: string, trails: readonly Trail[], { consulted = [] }: Finding): Trail | undefined {
  // The results in the history may come from any sink.
  const isConsulted = (sink: string): boolean => consulted.some(one => one === 'history' || covers(one, sink))
  const writes = trails.flatMap(trail =>
    trail.links.flatMap(({ effect }) =>
      mayHaveWritten(effect) && effect.writes.some(isConsulted) && valuesIn(effect.given).has(value)
        ? { trail, at: executionIndexOf(effect) }
        : [],
    ),
  )
  return writes.toSorted((a, b) => a.at - b.at).at(-1)?.trail
}

function writersOf(trails: readonly Trail[], readers: readonly Trail[], value: Json | undefined, run: SuiteRun) {
  const { finding, plan } = run
  const reader = readers.at(-1) && operationOf(readers.at(-1)!)
  const earlier = trails.filter(trail => !readers.includes(trail) && trail.origin.since < (reader?.until ?? Infinity))
  if (value !== undefined) {
    const own = earlier.filter(trail => hasValue(trail, value))
    return [...own.flatMap(trail => overwriterOf(trail, earlier, value) ?? []), ...own]
  }
  const { key = null } = evidenceOf(finding)
  const wanted = reader === undefined ? [...valuesIn(finding.title)] : valuesOf(reader.completed?.value)
  const isWanted = ({ origin }: Trail): boolean =>
    origin.values.some(one => wanted.includes(one) && !valuesOf(key).includes(one))
  const candidates = earlier.filter(trail => {
    const { invoked, completed } = operationOf(trail)
    const argument = key !== null && Array.isArray(invoked.value) ? (invoked.value[1] as Json) : invoked.value
    if (argument !== invoked.value && !isDeepStrictEqual((invoked.value as readonly Json[])[0], key)) return false
    const writes = trail.links.filter(link => isDirect(link) && mayHaveWritten(link.effect))
    if (completed?.type === 'fail') return isWanted(trail) || (writes.length > 0 && invoked.f !== reader?.invoked.f)
    // An operation without an argument may be a write too, as an increment or a lock is.
    return argument !== null || writes.some(({ effect }) => effect.kind !== 'send' || invoked.f !== reader?.invoked.f)
  })
  const ofWrongValues = unexpectedValues(finding).map(one => lastWriterOf(one, trails, finding))
  // A check of the final state names no operation. Shrinking has not tested those that the trial has added.
  const rankOf = (trail: Trail): number => {
    if (isWanted(trail) && (reader !== undefined || finding.anomaly !== CHECK_FAILED)) return 3
    if (reader !== undefined) return 0
    if (isTroubled(trail)) return 2
    return ofWrongValues.includes(trail) ? 1 : -Number(isAddedByTrial(trail, trails, plan))
  }
  return candidates.filter(trail => rankOf(trail) >= 0).sort((a, b) => rankOf(a) - rankOf(b))
}
