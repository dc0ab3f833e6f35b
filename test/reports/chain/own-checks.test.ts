/** Tests that the story of a suite shows the deciding step, and that the cause of a user's own check is tested. */
import { describe, expect, it } from 'vitest'
import { SuiteTrace } from './suite-trace.ts'

describe('the read of a record that a wrong result lacks', () => {
  const added = (): SuiteTrace => new SuiteTrace().invoke(1, 'add', 9).send(1, '9', 0).end(1).invoke(2, 'add', 9)
  const lateSteps = (trace: SuiteTrace) =>
    trace.refusedByChecker().story.filter(({ text }) => text.includes('had not read'))

  it('is shown if it comes after that result', () => {
    expect(lateSteps(added().end(2).fetch(2, 0))).toMatchObject([
      { code: 'polled', isOnChain: true, text: expect.stringContaining('offset 0 when its add 9 returned') },
    ])
  })

  it('is not called late if the process has also read the record in time', () => {
    expect(lateSteps(added().fetch(2, 0).end(2).fetch(2, 0))).toEqual([])
  })
})

it('marks an earlier read of records that a process reads again, although another operation has sent them', () => {
  const trace = new SuiteTrace().invoke(1, 'add', 9).send(1, '9', 0).end(1).invoke(3, 'add', 7).send(3, '7', 1).end(3)
  const { story } = trace.fetch(2, 0).fetch(2, 1).fetch(2, 0, 1).invoke(2, 'read').end(2).refusedByChecker()
  expect(story.find(({ text }) => text.includes('reads offset 1 '))).toMatchObject({ isOnChain: true })
})

it('does not take the length of a list for the value of another operation', () => {
  const trace = new SuiteTrace().invoke(1, 'add', 2).redis(1, 'RPUSH items 2', '1', 'items').end(1)
  trace.invoke(3, 'add', 7).redis(3, 'RPUSH items 7', '2', 'items').end(3)
  const { trails } = trace.question()
  expect(trails.map(({ links }) => links.length)).toEqual([1, 1])
})

describe('the story of a stalled suite with many steps', () => {
  const pausesAfter = (...calls: ('pause' | 'resume')[]) => {
    const trace = new SuiteTrace()
    for (const call of calls) {
      const control = { call, groupId: 'jobs', topic: 'jobs', partitions: null, source: 'pipeline.js:33' }
      trace.run.observe(trace.now, 'client-2', { kind: 'service-controls-fetch', ...control })
    }
    for (let nth = 0; nth < 40; nth++)
      trace
        .invoke(1, 'add', nth)
        .sql(1, `INSERT INTO job${'s'.repeat(nth)} VALUES (1)`, 'INSERT 0 1')
        .end(1)
    const { story } = trace.invoke(1, 'read').stalled()
    return story.filter(({ text }) => text.includes('no `resume` follows'))
  }

  it('has the pause that no resume follows', () => {
    expect(pausesAfter('pause', 'resume', 'pause')).toMatchObject([{ source: 'pipeline.js:33', isOnChain: true }])
    expect(pausesAfter('pause', 'resume')).toEqual([])
  })
})

describe("a repeated write under a user's own check", () => {
  const ADD = 'UPDATE a SET n = n + 7'
  const once = (): SuiteTrace => new SuiteTrace().invoke(1, 'add', 7).sql(1, ADD, 'UPDATE 1').end(1)
  const twice = (): SuiteTrace =>
    new SuiteTrace().invoke(1, 'add', 7).sql(1, ADD, null).ran(1, ADD).sql(1, ADD, 'UPDATE 1').end(1)

  it('is the cause, unless a passing run has it too', () => {
    expect(twice().refusedBeside(once()).cause).toBe('retried-write')
    expect(twice().refusedBeside(twice()).cause).toBeUndefined()
  })
})

describe('records with equal values, of which the first is delivered twice', () => {
  const insert = (account: string, total: number): string => `INSERT INTO totals VALUES ('${account}', ${total})`
  const handedOver = (...writes: string[]): SuiteTrace => {
    const trace = new SuiteTrace().invoke(1, 'use', ['dee', 1]).send(1, 'dee 1', 0).end(1)
    trace.fetch(2, 0).sql(2, insert('dee', 1), 'INSERT 0 1')
    trace.invoke(1, 'use', ['dee', 1]).send(1, 'dee 1', 1).end(1)
    trace.invoke(1, 'use', ['ann', 1]).send(1, 'ann 1', 2).end(1).fetch(3, 0, 2)
    for (const sql of [...writes, insert('ann', 1)]) trace.sql(3, sql, 'INSERT 0 1')
    return trace
  }

  it('are called written twice only if there are more writes than records', () => {
    expect(handedOver(insert('dee', 2)).refused().cause).toBeUndefined()
    expect(handedOver(insert('dee', 2), insert('dee', 3)).refused().cause).toBe('not-idempotent')
  })

  it('keep that cause beside a record that shares only some values', () => {
    const trace = new SuiteTrace().invoke(1, 'use', ['dee', 1]).send(1, 'dee 1', 0).end(1)
    trace.fetch(2, 0).sql(2, insert('dee', 1), 'INSERT 0 1')
    trace.invoke(1, 'use', ['dee', 2]).send(1, 'dee 2', 1).end(1)
    trace.invoke(1, 'use', ['ann', 1]).send(1, 'ann 1', 2).end(1).fetch(3, 0, 1)
    trace.sql(3, insert('dee', 1), 'INSERT 0 1').sql(3, insert('dee', 2), 'INSERT 0 1')
    expect(trace.refused().cause).toBe('not-idempotent')
  })
})

it('marks the last write of a value that an assertion did not expect', () => {
  const trace = new SuiteTrace()
  const set = (value: number): string => `UPDATE totals SET total = ${value}`
  for (let value = 71; value < 80; value++) trace.invoke(1, 'set', value).sql(1, set(value), 'UPDATE 1').end(1)
  const diff = ['+ actual - expected', '  {', '+   dee: 71', '-   dee: 72', '  }']
  const { statements } = trace.refused(true, ['table *'], diff)
  expect(statements).toContain(set(71))
  expect(statements).not.toContain(set(72))
})
