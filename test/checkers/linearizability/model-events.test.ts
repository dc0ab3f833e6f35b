/** Tests the models that know of faults and of the ends of processes: the session lock, and a user's own. */
import { expect, it } from 'vitest'
import { checkHistory, checkLinearizability, type Json, type Model, type Operation } from '../../../src/index.ts'

/** `a acquire` is an operation of node `a` that ends with `ok`. The nemesis has `end a`, `start 1` and `start 1 a`. */
function historyOf(lines: string, keyOf?: (line: number) => Json): Operation[] {
  const events = lines.split(', ').flatMap((line, process): object[] => {
    const [node, f, type = 'ok', result = 'null'] = line.split(' ')
    const nemesis = { process: 'nemesis', type: 'info' }
    if (node === 'end') return [{ ...nemesis, f: 'client-ended', value: { node: f } }]
    if (['start', 'stop', 'instant'].includes(node!))
      return [{ ...nemesis, f: `fault-${node}`, value: { id: Number(f), ...(type !== 'ok' && { nodes: [type] }) } }]
    const invocation = { process, node, type: 'invoke', f, value: keyOf ? [keyOf(process), null] : null }
    return [invocation, { ...invocation, type, value: JSON.parse(result) }]
  })
  return events.map((one, index) => ({ ...one, index, time: index }) as Operation)
}

const LOCKS = [
  ['valid', 'the holder has ended', 'a acquire, end a, b acquire, b release'],
  ['valid', 'the holder restarts and acquires again', 'a acquire, end a, a acquire, a release'],
  ['valid', 'the holder loses it in a fault', 'a acquire, start 1, stop 1, b acquire, a release fail, b release'],
  ['valid', 'the holder acquired it during a fault', 'start 1, start 2, stop 1, a acquire, b acquire, a release info'],
  ['valid', 'the holder keeps it through a fault', 'a acquire, start 1, stop 1, a release, b acquire'],
  ['invalid', 'the holder ends only later', 'a acquire, b acquire, end a'],
  ['invalid', 'another client has ended', 'a acquire, end b, c acquire'],
  ['invalid', 'an earlier process of the holder has ended', 'a acquire, a release, end a, a acquire, b acquire'],
  ['invalid', 'a new process releases the lock of the old one', 'a acquire, end a, a release'],
  ['invalid', 'both holders release it after a fault', 'a acquire, start 1, b acquire, b release, a release'],
  ['invalid', 'the fault ended before the holder acquired it', 'start 1, stop 1, a acquire, b acquire, a release fail'],
  ['invalid', 'one fault would have to end two sessions in turn', 'a acquire, start 1, stop 1, b acquire, c acquire'],
  ['valid', 'the holder loses it in an instant', 'a acquire, instant 1, b acquire'],
  ['invalid', 'that instant was before the holder acquired it', 'instant 1, a acquire, b acquire'],
  ['invalid', 'the fault begins only later', 'a acquire, b acquire, start 1'],
  ['valid', 'a fault of one client hits the holder', 'a acquire, start 1 a, stop 1, b acquire'],
  ['valid', 'that fault outlasts a restart of the holder', 'start 1 a, end a, a acquire, b acquire'],
  ['valid', 'a fault of all overlaps one of a client', 'start 1 c, a acquire, start 2, stop 2, b acquire'],
  ['invalid', 'the fault hits only another client', 'a acquire, start 1 c, b acquire, stop 1, a release fail'],
  ['invalid', 'only the fault of another client goes on', 'start 1 c, start 2, stop 2, a acquire, b acquire'],
] as const

it.each(LOCKS)('a session lock is %s if %s', (verdict, _, lines) => {
  expect(checkHistory(historyOf(lines), { model: 'session-lock' }).verdict).toBe(verdict)
  const keyed = checkHistory(
    historyOf(lines, () => 'k'),
    { model: 'session-lock' },
  )
  expect([keyed.verdict, keyed.independent]).toEqual([verdict, true])
})

it('the end of a process frees its locks of all keys', () => {
  const history = historyOf('a acquire, a acquire, end a, b acquire, b acquire', line => line % 2)
  expect(checkHistory(history, { model: 'session-lock' }).verdict).toBe('valid')
  expect(checkHistory(history, { model: 'mutex' }).verdict).toBe('invalid')
})

const members: Model<readonly string[]> = {
  name: 'members',
  describes: 'the clients that have a session',
  functions: ['join', 'count'],
  init: [],
  step: (all, { f, client }, output) => (f === 'join' ? [true, [...all, client!]] : [output === all.length, all]),
  onClientEnd: (all, client) => all.filter(one => one !== client),
}

it.each([
  ['valid', 'a join, b join, end a, b count ok 2, b count ok 1'],
  ['invalid', 'a join, b join, b count ok 1, end a'],
  ['invalid', 'a join, b join, end a, b count ok 1, b count ok 2'],
  ['invalid', 'a join, b join, end a, b count ok 0'],
])("a user's model notices an end once, at some later time: %s for %s", (verdict, lines) => {
  expect(checkLinearizability(historyOf(lines), { model: members }).verdict).toBe(verdict)
})
