/** Tests the rule that decides which input has made a write, and that reports give it the evidence of a trace. */
import { describe, expect, it } from 'vitest'
import { attemptLog } from '../../reports/story/service/attempt-log.ts'
import { originOf, type TimerEvidence, type WriteEvidence } from '../../src/history/write-origin.ts'
import { batch, commit, ID, insert, read, runOf, send, sql, type Step } from '../reports/causes/cause-traces.ts'

const TIMERS: TimerEvidence<number> = { suspected: new Set(['beat']), isProven: (_signature, input) => input === 18 }

it.each<[string, Partial<WriteEvidence<number>>, string, number[]]>([
  ['an id counts before the time', { named: [17] }, 'id', [17]],
  ['an id counts in the write of a timer', { named: [17], signature: 'beat' }, 'id', [17]],
  ['an input that refers to another makes the write', { named: [17], references: new Map([[18, [17]]]) }, 'id', [18]],
  ['it does not take the write of a third', { named: [16, 17], references: new Map([[18, [17]]]) }, 'id', [16]],
  ['the id of an input that the writer never got names none', { named: [] }, 'id', []],
  ['without an id, the time counts', {}, 'time', [18]],
  ['the order tells the inputs in progress apart', { inProgress: [18, 19], reached: 19 }, 'time', [19]],
  ['the order names no input that is not in progress', { inProgress: [18, 19], reached: 17 }, 'time', [18, 19]],
  ['a timer writes for no input', { signature: 'beat' }, 'nothing', []],
  ['a suspected timer leaves the input possible', { signature: 'beat', inProgress: [19] }, 'time-or-timer', [19]],
  ['an idle service writes for no input', { inProgress: [] }, 'nothing', []],
])('%s', (_, evidence, by, inputs) => {
  const write = { signature: 'total', named: undefined, inProgress: [18], ...evidence }
  expect(originOf(write, TIMERS)).toEqual({ by, inputs })
})

describe('in a report, a statement without an id that also runs after a commit', () => {
  const update = sql('UPDATE totals SET seen = seen + 1', 'UPDATE 1')
  const failed: Step[] = [
    sql('UPDATE totals SET seen = seen + 1', null),
    (trace, time) => trace.fail(time, 'client-3', '57014 timeout'),
  ]
  const wait: Step[] = Array(6).fill(() => {})
  const thrice = (steps: readonly Step[]): Step[] => [1, 2, 3].flatMap(() => [...steps, ...wait])
  const firstOf = (steps: readonly Step[]) => {
    const { attributedBy, deliveries } = attemptLog(runOf(steps)).attempts[0]!
    return [attributedBy, deliveries.length]
  }
  const oneRecord = [send(0, { id: ID }), read(), update, insert('bills', 1), commit]

  it('belongs to no record if it goes on without input', () => {
    expect(firstOf([...oneRecord, ...thrice([update])])).toEqual(['nothing', 0])
  })

  it('may belong to its record if the later ones are retries', () => {
    expect(firstOf([...oneRecord, ...thrice(failed)])).toEqual(['time-or-timer', 1])
  })

  it('may belong to its record if the last fetch has a record for each later one', () => {
    const commitAll: Step = (trace, time) => trace.commit(time, 'client-3', 3, null)
    expect(firstOf([...batch, read(2), update, commitAll, ...thrice([update])])).toEqual(['time-or-timer', 3])
  })
})
