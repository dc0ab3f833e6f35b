/** Tests what a checker keeps when it checks each key by itself. */
import { expect, it } from 'vitest'
import type { Checker, Finding } from '../../checkers/contract.ts'
import { checkEachKey, KeyedHistory } from '../../checkers/independent.ts'
import type { Operation } from '../../src/history/operation.ts'

it('allowed findings of many keys leave room for the failure of a later key', () => {
  const keys = 40
  const history = Array.from({ length: keys }, (_, key) =>
    ['invoke', 'ok'].map((type, at) => ({
      index: 2 * key + at,
      time: key,
      process: 0,
      type,
      f: 'read',
      value: [key, 1],
    })),
  ).flat() as unknown as readonly Operation[]
  const checker = {
    name: 'last',
    describes: 'fails for the last key',
    check: ([first]: readonly Operation[]) => {
      const isLast = first!.index === 2 * (keys - 1)
      const finding = { anomaly: 'x', title: 'y', status: isLast ? 'bad' : 'allowed' } as Finding
      return { checker: 'last', verdict: isLast ? 'invalid' : 'valid', findings: [finding], counts: { x: 1 } }
    },
  } as unknown as Checker
  const split = new KeyedHistory()
  for (const operation of history) split.add(operation)
  const { findings, verdict } = checkEachKey(checker, split, {} as never)
  expect(verdict).toBe('invalid')
  expect(findings[0]).toMatchObject({ status: 'bad', title: 'Key 39: y' })
  expect(findings.length).toBeLessThan(keys)
})
