/** Tests causes whose evidence is not a record id in a request's body: values, headers and control runs. */
import { describe, expect, it } from 'vitest'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { DetectorContext } from '../../../reports/causes/detector.ts'
import { isHarmless, withholdingNothing } from '../../../reports/causes/harmless-damage.ts'
import type { AskControl } from '../../../reports/causes/controls.ts'
import type { SentInput } from '../../../reports/story/input-steps.ts'
import { attemptLog, soleInputOf } from '../../../reports/story/service/attempt-log.ts'
import { SMALL } from '../../plan/fixture.ts'
import {
  A,
  B,
  batch,
  commit,
  controlRun,
  crash,
  delivered,
  explain,
  failedBill,
  ID,
  insert,
  missing,
  observe,
  read,
  request,
  runOf,
  SECOND,
  send,
  sql,
  type Step,
  THIRD,
} from './cause-traces.ts'

describe('updates of one row without record ids, from one batch', () => {
  const ids = [ID, SECOND, THIRD]
  const update = (version: number): string => `UPDATE users SET version = ${version}, shard = 5 WHERE name = 'ann'`
  const sets = (host: string, ...versions: number[]): Step[] => versions.map(one => sql(update(one), 'UPDATE 1', host))
  const ended = (id: number, result: string, isOpen = false): Step =>
    observe({ kind: 'service-query-ended', id, result, error: null, isOpen, source: null })
  const evidence = {
    place: 'table users',
    difference: 'changed',
    row: { name: 'ann' },
    values: [{ column: 'version', expected: '7', actual: '6' }],
    writers: ids.map(id => ({ id, deliveries: 2 })),
    diff: [],
  }
  const after = (versions: readonly number[], ...writes: Step[]) => {
    const sends = versions.map((version, offset) => send(offset, { id: ids[offset], version }))
    return explain({ anomaly: 'wrong-state', evidence }, [...sends, read(2, A), read(2, B), ...writes])
  }

  it('are a stale write if a paused instance resumes with two old records', () => {
    const { causes, story } = after([5, 6, 7], ...sets(B, 5, 6, 7), ...sets(A, 5, 6))
    expect(causes).toMatchObject([{ code: 'stale-write', evidence: { id: SECOND, laterId: THIRD } }])
    expect(new Set(story.map(({ text }) => text)).size).toBe(story.length)
  })

  it.each([
    [["'ann'", "'ann'", "'ann'"], true],
    [["'a'", "'b'", "'c'"], false],
    [[], false],
  ])('get the offset as a version only if they have one key: %j', (keys, hasOffset) => {
    const inputs = keys.map((key, nth): SentInput => {
      const record = { partition: 'orders-0', offset: nth }
      return { id: ids[nth]!, key, record, isRequest: false, text: '', host: 'client-1', time: 0, operation: nth }
    })
    const sends = [5, 6, 7].map((version, offset) => send(offset, { id: ids[offset], version }))
    const steps = [...sends, read(2, A), read(2, B), ...sets(B, 5, 6, 7), ...sets(A, 5, 6)]
    const [cause] = explain({ anomaly: 'wrong-state', evidence }, steps, { inputs }).causes
    expect([cause!.code, cause!.fix!.includes('offset')]).toEqual(['stale-write', hasOffset])
  })

  it('are a stale write if an old write completes after the newest one, but not if it completes before', () => {
    const begins = sql(update(6), null)
    const ends = ended(0, 'UPDATE 1')
    const { causes, decisive } = after([5, 6, 7], begins, ...sets(B, 5, 6, 7), ends)
    expect(causes).toMatchObject([{ code: 'stale-write', evidence: { id: SECOND, laterId: THIRD } }])
    expect(decisive?.text).toContain(update(6))
    expect(after([5, 6, 7], begins, ends, ...sets(B, 5, 6, 7)).causes).toEqual([])
  })

  it('are no stale write if one transaction has made them in order', () => {
    const inTransaction = ['BEGIN', ...[5, 6, 7].map(update), 'COMMIT'].flatMap((text, id) => [
      sql(text, null),
      ended(id, text.replace(/ .*/, ' 1'), text !== 'COMMIT'),
    ])
    expect(after([5, 6, 7], ...inTransaction).causes).toEqual([])
  })

  it.each([
    [5, true],
    [6, false],
  ])('are a lost update only if two instances write different values after equal reads: %i', (version, isLost) => {
    const reads = [A, B].map(host => sql("SELECT version FROM users WHERE name = 'ann'", '4', host))
    const { causes } = after([1, 2, 3], ...reads, ...sets(B, version), ...sets(A, 6))
    expect(causes.some(({ code }) => code === 'lost-update')).toBe(isLost)
  })

  it('are no stale write if the newest record was never written', () => {
    expect(after([5, 6, 7], ...sets(B, 5, 6), ...sets(A, 5, 6)).causes).toEqual([])
  })

  it('are no stale write if the last value may come from the newest record', () => {
    expect(after([6, 7, 6], ...sets(B, 6, 7, 6)).causes).toEqual([])
  })
})

it('does not blame a failed write that the next delivery leaves out', () => {
  const serial = [...delivered, insert('bills', 1), commit]
  const { causes, decisive } = explain(missing('table bills'), [...delivered, ...failedBill, read(), commit], {
    serial,
  })
  expect(causes).toEqual([])
  expect(decisive?.text).toContain('57014 timeout')
})

describe('an id that is only in a header', () => {
  const url = 'http://bank.test/charges'
  const source = 'billing.js:16'
  const call = (status: number): Step =>
    observe({ kind: 'service-called', method: 'POST', url, body: '', headers: [`x-order: ${ID}`], status, source })

  it('puts both calls of a duplicate into the story and the cause', () => {
    const steps = [...delivered, call(200), ...crash, read(), call(200), commit]
    const { causes, story } = explain(
      { anomaly: 'handled-twice', evidence: { id: ID, place: `POST ${url}`, copies: [url, url] } },
      steps,
    )
    expect(causes).toMatchObject([{ code: 'not-idempotent', source }])
    expect(story.filter(step => step.source === source)).toHaveLength(2)
  })

  it('attributes a failed call to one record of a batch', () => {
    const steps = [send(0, { id: ID }), send(1, { id: SECOND }), read(1), call(503), commit]
    expect(attemptLog(runOf(steps)).attempts.map(one => soleInputOf(one)?.id)).toEqual([`${ID}`])
    expect(explain(missing(`POST ${url}`), steps).causes).toMatchObject([{ code: 'swallowed-error', source }])
  })

  it('attributes a statement to the request that refers to that id', () => {
    const { attempts } = attemptLog(runOf([request(SECOND, [`x-order: ${ID}`]), request(THIRD), insert('bills', 1)]))
    expect(attempts.map(one => soleInputOf(one)?.id)).toEqual([`${SECOND}`])
  })
})

describe.each([true, false])('a failed write, which is retried in a control run without the crash: %s', isRetried => {
  const causesOf = (before: readonly Step[], after: readonly Step[] = []) => {
    const control: AskControl = ({ kind }) =>
      kind === 'without-crash' ? controlRun(isRetried ? [...before, insert('bills', 1)] : before) : undefined
    return explain(missing('table bills'), [...before, ...crash, ...after], { control }).causes.map(({ code }) => code)
  }

  it('before a response', () => {
    const responds = observe({ kind: 'service-responded', id: ID, status: 202, phase: 'accepted', source: null })
    expect(causesOf([request(ID), ...failedBill, responds])).toEqual([
      isRetried ? 'response-before-write' : 'swallowed-error',
    ])
  })

  it('before a marker', () => {
    expect(causesOf([...delivered, ...failedBill, insert('seen', 1)], [read(), insert('seen', 0), commit])).toEqual([
      isRetried ? 'marked-done-before-work' : 'swallowed-error',
    ])
  })
})

describe('an error after each fetch of two stuck partitions', () => {
  const topics = ['orders', 'refunds']
  const records = topics.flatMap((topic, nth) => [0, 1].map(offset => ({ topic, offset, id: ID + 2 * nth + offset })))
  const inputs = records.map(
    ({ id, topic, offset }) => ({ id, record: { partition: `${topic}-0`, offset } }) as SentInput,
  )
  const partitions = topics.map(topic => ({ topic, partition: 0, firstOffset: 0, lastOffset: 1 }))
  const fails = [
    observe({ kind: 'client-polled', partitions, source: null, isFetched: true }),
    observe({ kind: 'service-threw', error: 'RangeError: no', source: 'a.js:1' }),
  ]
  const steps = [...records.map(({ id, topic, offset }) => send(offset, { id }, topic)), ...fails, ...fails, ...fails]
  const unread = topics.map(topic => ({ partition: `${topic}-0`, offset: 0 }))
  const causesWith = (control?: AskControl) =>
    explain({ anomaly: 'no-progress', evidence: { unread } }, steps, { control, inputs }).causes
  const failingAt =
    (bad: number): AskControl =>
    control => {
      const sent = control.kind === 'record-alone' ? [control.id] : records.map(({ id }) => id)
      return controlRun(
        sent.filter(id => id !== bad).map(id => insert('bills', 1, id)),
        sent.includes(bad),
      )
    }

  it('is blamed on the batch, and on neither partition, if each record succeeds alone', () => {
    expect(causesWith(failingAt(-1)).map(({ code, evidence }) => [code, evidence['partition']])).toEqual([
      ['batch-fails', undefined],
    ])
  })

  it.each([records[0]!, records[3]!])('is blamed on the record of $topic that fails alone', ({ id, topic, offset }) => {
    expect(causesWith(failingAt(id))).toMatchObject([
      { code: 'poison-record', evidence: { id, partition: `${topic}-0`, offset } },
    ])
  })

  it('is blamed on neither without a control run', () => {
    expect(causesWith()).toEqual([])
  })
})

const commitBatch: Step = (trace, time) => trace.commit(time, A, 3, null)

describe('a failed write, and a commit after later records of its batch', () => {
  const begins = insert('bills', null)
  const second = insert('bills', 1, SECOND)
  const third = insert('bills', 1, THIRD)
  const fails = observe({ kind: 'service-query-ended', id: 0, result: '', error: '57014', isOpen: false, source: null })
  const throws = observe({ kind: 'service-threw', error: 'TimeoutError', source: 'a.js:1' })

  it.each([
    ['overlap it', 'commit-past-work', [begins, second, fails, third]],
    ['are out of order', 'commit-past-work', [begins, fails, third, second]],
    ['precede its exception', 'commit-past-work', [begins, fails, second, third, throws]],
    ['follow its exception', 'swallowed-error', [begins, fails, throws, second, third]],
    ['precede the exception of another record', 'swallowed-error', [begins, fails, second, throws]],
    ['follow its error', 'swallowed-error', [begins, fails, second, third]],
    ['overlap it, but its handler goes on', 'swallowed-error', [begins, second, fails, insert('audit', 1), third]],
  ])('whose writes %s: %s', (_, code, writes) => {
    expect(explain(missing('table bills'), [...batch, read(2), ...writes, commitBatch]).causes).toMatchObject([
      { code },
    ])
  })
})

describe('a stored offset that is written before the work', () => {
  const guard = (offset: number): Step => sql('SELECT last FROM progress', `SELECT 1 {"last":${offset}}`)
  const marks = (offset: number): Step[] => [guard(offset - 1), sql(`UPDATE progress SET last = ${offset}`, 'UPDATE 1')]
  const handles = (offset: number): Step[] => [...marks(offset), insert('bills', 1, ID + offset)]
  const after = (first: readonly Step[], skips: readonly Step[]) => {
    const steps = [...batch, read(2), ...handles(0), ...first, ...crash, read(2), ...skips, ...handles(2), commitBatch]
    const fourth = [send(3, { id: ID + 3 }), send(4, { id: ID + 4 })]
    const readNext: Step = (trace, time) => trace.read(time, A, 3, 4)
    const finding = { anomaly: 'never-handled', evidence: { id: SECOND } }
    return explain(finding, [...steps, ...fourth, readNext, ...handles(3), ...handles(4)])
  }

  it.each([
    ['during', [...marks(1), insert('bills', null, SECOND)]],
    ['before', marks(1)],
  ])('is blamed as a marker if the process crashes %s the write', (_, first) => {
    const { causes, story, decisive } = after(first, [guard(1), guard(1)])
    expect(causes).toMatchObject([{ code: 'marked-done-before-work', evidence: { place: 'table progress' } }])
    expect(story.flatMap(({ text, isOnChain }) => (isOnChain && text.match(/last = \d|"last":\d/)) || [])).toEqual(
      expect.arrayContaining(['last = 1', '"last":1']),
    )
    expect(decisive?.code).toBe('written')
  })

  it('is not blamed if the redelivery has fewer lookups than records', () => {
    expect(after(marks(1), [guard(1)]).causes).toEqual([])
  })
})

it('blames kafkajs for a record that it has left out, although only the body of its request names it', () => {
  const batches = [{ topic: 'parcels', partition: 0, records: ['parcel-31'] }]
  const causesOf = (body: string) =>
    explain(missing('topic parcels'), [
      observe({ kind: 'service-requested', id: ID, method: 'POST', path: '/', body }),
      observe({ kind: 'service-sent', id: 0, batches, source: 'a.js:22' }),
      observe({ kind: 'service-records-dropped', software: 'kafkajs 2.2.4', topic: 'parcels', records: 1, ids: [] }),
    ]).causes
  expect(causesOf('{"parcel":"parcel-31"}')).toMatchObject([{ code: 'client-drops-records', source: 'a.js:22' }])
  expect(causesOf('{"parcel":"parcel-32"}')).toEqual([])
})

it('a record that has overtaken another has its cause at the statement that found nothing', () => {
  const overtaken = { id: SECOND, topic: 'tickets', partition: 0, offset: 0 }
  const evidence = { id: ID, missed: ['table sales'], topic: 'orders', partition: 0, offset: 0, overtaken }
  const ticket: Step[] = [send(0, { id: SECOND }, 'tickets'), (trace, time) => trace.read(time, B, 0, 0, 'tickets')]
  const stored = sql(`INSERT INTO tickets VALUES (${SECOND})`, 'INSERT 0 1', B)
  const steps = [...delivered, ...ticket, insert('sales', 0), stored]
  const { story, decisive } = explain({ anomaly: 'never-handled', evidence }, steps)
  expect(decisive?.text).toContain('INSERT INTO sales')
  expect(story.at(-1)).toMatchObject({ text: expect.stringContaining('INSERT INTO tickets'), isOnChain: true })
})

it("a service's repeated write is no cause of a user's own check if a passing run has it too", () => {
  const bill = sql(`INSERT INTO bills VALUES (${ID})`, 'INSERT 0 1')
  const once = [...delivered, bill]
  const twice = [...once, ...crash, read(), bill, commit]
  const finding = { anomaly: 'billed-twice', title: `Order ${ID} is billed twice.`, evidence: null, isBuiltIn: false }
  const controlOf = (passing: readonly Step[]): AskControl => {
    const observed = { ...runOf(passing), plan: SMALL, history: [], inputs: [] }
    return () => ({ ...controlRun(passing), isValid: true, observed })
  }
  const causesWith = (control?: AskControl) => explain(finding, twice, { control }).causes.map(({ code }) => code)
  expect([causesWith(controlOf(once)), causesWith(controlOf(twice))]).toEqual([['not-idempotent'], []])
  // An entry of `expectedFailures` still names it.
  expect(causesWith(withholdingNothing(controlOf(twice)))).toEqual(['not-idempotent'])
  // A harmless repeat says nothing about a cause with other damage.
  const context = { ...runOf(twice), control: controlOf(twice) } as Partial<DetectorContext> as DetectorContext
  const codes = ['not-idempotent', 'key-in-parallel'] as const
  expect(codes.map(code => isHarmless(causeOf(code, '', { id: ID }), context))).toEqual([true, false])
})
