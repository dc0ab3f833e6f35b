/** Tests the loop of `trial init` with made-up tries: its drafts, the guesses that it undoes, and varied records. */
import { expect, it } from 'vitest'
import type { Draft, Learner, Observed } from '../../src/init/draft.ts'
import { NO_INPUT } from '../../src/init/given/given-input.ts'
import { samplePlans } from '../../src/init/given/sample-plans.ts'
import { learn } from '../../src/init/learn.ts'
import { surmiseService } from '../../src/init/learn-service.ts'
import { feedOf } from '../../src/init/records/record-plan.ts'
import { changed, constant, text } from '../../src/init/records/shape.ts'
import { parseSamples } from '../../src/formats/samples/read-samples.ts'
import { CONSUMER, observed, serviceOf } from './projects.ts'

const { draft: first } = surmiseService(serviceOf({ 'package.json': '{}', 'main.js': CONSUMER }))

it('keeps a draft before the first try, and takes back a made-up value that ends the service', async () => {
  const events: string[] = []
  const guess: Learner = {
    propose: draft =>
      events.length > 4 ? undefined : { draft: { ...draft, env: { PLUGIN: 'trial' } }, because: '', isGuess: true },
  }
  const run = async ({ env }: Draft) => {
    events.push('try')
    return observed({ ends: ['PLUGIN' in env ? "Cannot find module 'trial'" : 'exit code 1'] })
  }
  const learning = { run, given: NO_INPUT, keeps: () => events.push('draft'), fails: () => events.push('why') }
  const { draft, observed: last } = await learn(first, { starting: [guess] }, learning)
  expect(events.slice(0, 3)).toEqual(['draft', 'try', 'why'])
  expect([events.filter(one => one === 'try').length, draft.env, last.ends]).toEqual([3, {}, ['exit code 1']])
})

const real: Draft = { ...first, command: ['node', 'main.js'] }

it.each([first, real])('varies amounts, and leaves shared rows to the input variants: %#', async start => {
  const shape = changed(new Map(), [
    ['value\tdepositId', text('deposit-{id}')],
    ['value\taccount', text('account-{id}')],
    ['value\tcents', constant(12)],
  ])
  const ids = Array.from({ length: 12 }, (_, at) => 1_000_001 + at)
  const valuesOf = ({ feeds }: Draft): { account: string; cents: number }[] =>
    ids.map(new Function(`return ${feeds[0]!.fields['value']}`)())
  const run = async (draft: Draft): Promise<Observed> => {
    const sums = new Map<string, number>()
    for (const { account, cents } of valuesOf(draft)) sums.set(account, (sums.get(account) ?? 0) + cents)
    return observed({
      isStuck: false,
      records: ids.map(id => ({ id, topic: 'orders', sideEffects: [{ sink: 'table ledger', text: String(id) }] })),
      state: [...sums].map(([name, sum]) => ({ sink: 'table sums', text: name, row: { name, sum }, key: ['name'] })),
      updated: new Set(['sums']),
    })
  }
  const feeds = [feedOf('orders', { from: '', kinds: [{ shape, rows: [] }] })]
  const values = valuesOf((await learn({ ...start, feeds }, { starting: [] }, { run, given: NO_INPUT })).draft)
  expect(new Set(values.map(({ cents }) => cents)).size).toBe(7)
  expect(new Set(values.map(({ account }) => account)).size).toBe(12)
})

it.each([
  ['bills', ['bills', 'orders']],
  ['fines', ['fines']],
])('begins with the topic of the sample, and doubts a source that lacks it: %s', async (topic, expected) => {
  const fed: string[][] = []
  const run = async ({ feeds }: Draft) => (fed.push(feeds.map(feed => feed.topic)), observed({}))
  const records = [{ topic, plans: samplePlans(parseSamples('{"id":1}', 'a.json'), 'a.json') }]
  const feeds = ['orders', 'bills'].map(name => ({ topic: name, fields: {} }))
  await learn({ ...first, feeds }, { starting: [] }, { run, given: { records, routes: [] } })
  expect(fed[0]).toEqual(expected)
})

it('takes `checked` from the last try alone', async () => {
  const withResults: Learner = {
    propose: draft => ('A' in draft.env ? undefined : { draft: { ...draft, env: { A: '1' } }, because: '' }),
  }
  const run = async ({ env }: Draft) => {
    const sideEffects = 'A' in env ? [{ sink: 'key usage:*', text: '1000001' }] : []
    return observed({ isStuck: false, records: [{ id: 1_000_001, topic: 'orders', sideEffects }] })
  }
  const isIdle = (_: string, { records }: Observed) => records[0]!.sideEffects.length === 0
  const marks: unknown[] = []
  const keeps = ({ feeds }: Draft) => marks.push(feeds[0]!.fields['checked'])
  const learned = await learn(first, { starting: [withResults], isIdle }, { run, given: NO_INPUT, keeps })
  expect([marks, learned.hasSideEffects]).toEqual([[undefined, 'false', undefined], true])
})
