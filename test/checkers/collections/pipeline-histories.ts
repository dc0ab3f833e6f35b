/** Generates tiny histories of a correct pipeline, and makes random changes to them. */
import { below, mix } from '../../../src/base/random.ts'
import type { Json, Operation, OperationType } from '../../../src/history/operation.ts'
import type { Semantics } from './pipeline-definition.ts'

/** `invoke`: the call never completes. */
interface Call {
  f: string
  value: Json
  outcome: OperationType
  start: number
  end: number
}

export interface PipelineCase {
  readonly semantics: Semantics
  readonly drained: boolean
  readonly isChanged: boolean
  readonly history: Operation[]
}

const READ_AT = 100

export function pipelineCase(seed: number): PipelineCase {
  let draws = 0
  const upTo = (bound: number): number => below(mix(mix(seed, ++draws), draws) >>> 0, bound)
  const pick = <T>(...choices: T[]): T => choices[upTo(choices.length)]!
  const semantics = pick<Semantics>('exactly-once', 'exactly-once', 'at-least-once', 'at-most-once')
  const drained = upTo(8) > 0
  const recordsAttempts = upTo(8) > 0
  const calls: Call[] = []
  const outputs: Json[] = []
  const add = (f: string, value: Json, outcome: OperationType, start: number): void =>
    void calls.push({ f, value, outcome, start, end: start + 1 + upTo(20) })
  const outcomeOf = (happens: boolean) =>
    pick<OperationType>('info', 'invoke', ...Array(3).fill(happens ? 'ok' : 'fail'))

  for (let offset = upTo(3); offset >= 0; offset--) {
    const input = ['in-0', offset]
    const exists = upTo(5) > 0
    add('input', input, outcomeOf(exists), upTo(20))
    if (!exists) continue
    const least = drained && semantics !== 'at-most-once' ? 1 : 0
    const commits = least + upTo((semantics === 'at-least-once' ? 3 : 2) - least)
    for (let attempt = commits + upTo(2) - 1; attempt >= 0; attempt--) {
      if (attempt < commits) outputs.push(input)
      if (recordsAttempts) add('output', input, outcomeOf(attempt < commits), 40 + upTo(30))
    }
  }
  if (upTo(4) === 0) add('read-outputs', [], pick('ok', 'fail'), upTo(15))

  const anyInput = (): Json => ['in-0', pick(0, 0, 0, 1, 1, 2, 3)]
  const anyOutcome = () => pick<OperationType>('ok', 'ok', 'fail', 'fail', 'info', 'invoke')
  const anyTime = (): number => pick(upTo(READ_AT), READ_AT - 10 + upTo(40))
  const changes = [
    () => outputs.splice(upTo(outputs.length || 1), 1),
    () => outputs.push(anyInput()),
    () => calls.splice(upTo(calls.length), 1),
    () => add('output', anyInput(), anyOutcome(), anyTime()),
    () => add('input', anyInput(), anyOutcome(), anyTime()),
    () => Object.assign(pick(...calls) ?? {}, { outcome: anyOutcome() }),
    (start = anyTime()) => Object.assign(pick(...calls) ?? {}, { start, end: start + 1 + upTo(20) }),
  ]
  const count = pick(0, 1, 1, 2, 2, 3)
  for (let change = 0; change < count; change++) pick(...changes)()
  calls.push({ f: 'read-outputs', value: outputs, outcome: 'ok', start: READ_AT, end: READ_AT + 10 })
  return { semantics, drained, isChanged: count > 0, history: historyOf(calls) }
}

function historyOf(calls: readonly Call[]): Operation[] {
  return calls
    .flatMap(({ f, value, outcome, start, end }, process) => [
      { time: start, process, type: 'invoke' as OperationType, f, value: f === 'read-outputs' ? null : value },
      ...(outcome === 'invoke' ? [] : [{ time: end, process, type: outcome, f, value }]),
    ])
    .sort((a, b) => a.time - b.time)
    .map((operation, index) => ({ ...operation, index }))
}
