/** Reports stopped writes, lost topics, and losses in the internal topics. `kafka-log` finds other lost records. */
import { duration } from '../../src/base/text/words.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { Checker, ExplanationStep } from '../contract.ts'
import { type FindingBody, FindingCollector } from '../finding-collector.ts'
import { type LostWrite, lostWrites, stopOf, topicOfProbe, type WriteStop } from './partition-answers.ts'
import { type ProbedFault, isProbe, type ProbeHistory, readProbes } from './probe-history.ts'

const WRITES: Readonly<Record<string, string>> = {
  send: 'a record',
  commit: 'an offset commit',
  fence: 'a request for a new producer epoch',
}

const LOSSES = { send: 'lost-topic', commit: 'lost-offset-commit', fence: 'lost-transaction-state' } as const

export const probeChecker: Checker = {
  name: 'probe',
  describes: 'the probes of `trial guarantees FILE`: writes go on during a failure, and coordinators keep their state',
  concerns: isProbe,
  check(history, { guarantees }) {
    const probes = readProbes(history)
    const found = new FindingCollector(this.name, guarantees)
    for (const [partition, [first]] of probes.writes) {
      const f = first!.invoked.f as keyof typeof LOSSES
      const isPolled = f === 'send' && probes.topics[topicOfProbe(partition)] !== 'missing'
      const lost = isPolled ? undefined : lostWrites(probes, partition)?.at(-1)
      if (lost !== undefined) found.add(LOSSES[f], () => loss(probes, partition, lost))
      const stop = stopOf(probes, partition)
      if (stop !== undefined) found.add('writes-stopped', () => stopped(partition, stop))
    }
    return found.result()
  },
}

const step = ({ index, time }: Operation, text: string): ExplanationStep => ({ operation: index, time, text })

function faultStep({ id, begun }: ProbedFault): ExplanationStep {
  const { text: recorded } = begun.value as { readonly text: string }
  return { ...step(begun, `Fault: ${recorded}.`), fact: { code: 'fault', id, recorded } }
}

const inOrder = (steps: readonly ExplanationStep[]): ExplanationStep[] => steps.toSorted((a, b) => a.time! - b.time!)

function stateIn({ f, value }: Operation): string {
  if (f === 'send') return 'record'
  const [first, second] = value as readonly (number | string | null)[]
  if (f === 'fence') return `producer id ${first} with epoch ${second}`
  return second === null ? `no offset of group ${first}` : `offset ${second} of group ${first}`
}

function loss(
  { faults }: ProbeHistory,
  key: string,
  { write, shownBy }: LostWrite,
): FindingBody<'lost-offset-commit' | 'lost-transaction-state' | 'lost-topic'> {
  const { completed } = write
  const acknowledged = stateIn(completed)
  const isRecord = completed.f === 'send'
  const server = isRecord ? 'leader' : 'coordinator'
  const what = isRecord ? 'a record' : acknowledged
  const later = shownBy === undefined ? `the cluster no longer has ${key}` : `it later returns ${stateIn(shownBy)}`
  return {
    title: `The acknowledged ${acknowledged} disappeared from ${key}.`,
    evidence: { acknowledged: completed.value, found: shownBy?.value ?? null },
    steps: inOrder([
      { ...step(completed, `The ${server} of ${key} acknowledges ${what}.`), fact: { code: 'acknowledged' } },
      ...faults.filter(({ end }) => end > completed.time).map(faultStep),
      ...(shownBy === undefined ? [] : [step(shownBy, `The coordinator returns ${stateIn(shownBy)}.`)]),
    ]),
    contradiction: `The ${server} has acknowledged ${what}; however, ${later}.`,
    key,
  }
}

function stopped(key: string, { end, lasting, first, next }: WriteStop): FindingBody<'writes-stopped'> {
  const { invoked, completed } = first
  const write = WRITES[invoked.f]!
  const span = duration(end - invoked.time)
  const failed = step(completed, `That write ends with ${String(completed.error)}.`)
  return {
    title: `Writes to ${key} stopped for the ${span} until the failure ended.`,
    evidence: { faults: lasting.map(({ id }) => id), stoppedUs: (next?.completed.time ?? end) - invoked.time },
    steps: inOrder([
      ...lasting.map(faultStep),
      step(invoked, `${invoked.node} sends ${write} to ${key}.`),
      ...(completed.time > end ? [] : [failed]),
      ...(next === undefined ? [] : [step(next.completed, `After the failure, a write to ${key} succeeds again.`)]),
    ]),
    contradiction: `The client kept trying; however, no write to ${key} succeeded in those ${span}.`,
    key,
  }
}
