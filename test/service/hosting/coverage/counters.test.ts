/** Tests that counters change nothing in a program, and what they show of its writes and comparisons. */
import { describe, expect, it } from 'vitest'
import {
  addCodeCounts,
  callsOfUnlistedWrites,
  coveredFiles,
  listingFilesOnce,
  writesThatNeverRan,
} from '../../../../src/base/runtime/code-counts.ts'
import { closedGuards } from '../../../../src/service/hosting/coverage/closed-guards.ts'
import { KnownWrites } from '../../../../src/service/hosting/coverage/known-writes.ts'
import { RunCoverage } from '../../../../src/service/hosting/coverage/run-coverage.ts'
import { folder, output } from '../node/programs.ts'

const AWKWARD = `
const none = () => undefined, one = () => 1, nothing = none()
class Base { static { print('größe ✓') } }
class Child extends Base { #own = nothing ?? one(); constructor() { super(); print(this.#own) } }
const cases = [
  () => new Child(),
  () => { outer: for (const a of [1, 2]) for (;;) if (a > 1) break outer; else continue outer },
  () => { let n = 0; do n++; while (n < 3) ; switch (n) { case 1: case 3: n++; default: n++ } return(n) },
  function () { 'use strict'; return this === undefined },
  a => b => (a > b ? one() : none()),
  () => 6/one(),
  () => nothing?.a().b,
  () => nothing.a,
  () => nothing.a(),
  () => { one(); nothing.a() },
  () => { if (nothing.a > 1) one() },
  () => (one() ? nothing.a() : 0),
  () => { const { a } = nothing || none() },
  () => { for (const a of nothing || one()) none() },
  () => [...none()],
  () => (nothing || one())(),
  () => { if (one() > 0) throw new Error('own') },
  () => { const local = 2; return eval('local') },
  () => new Function('return ' + (n => { if (n > 1) return Math.abs(n) }))()(2),
]
for (const code of cases)
  try { print(String(code), String(code())) } catch (error) { print(error.stack.split('\\n', 2).join()) }
print(String(Child), String(Function.prototype.toString))
Promise.resolve().then(() => print('second')).then(() => print('fourth'))
;(async () => { print('first'); await none(); print('third') })()
`

it.each(['cjs', 'mjs', 'ts'])('a program in a .%s file does the same with counters', async ending => {
  const run = async (coverage: RunCoverage | undefined) =>
    (await output(AWKWARD, { coverage, ending })).map(line => line.replace(/alone-\d+/, ''))
  const plain = await run(undefined)
  expect(plain.at(-1)).toBe('fourth')
  const counted = new RunCoverage(false)
  const surveyed = new RunCoverage(true)
  expect.soft(await run(counted)).toEqual(plain)
  expect.soft(await run(surveyed)).toEqual(plain)
  expect(counted.files[0]!.counts).toEqual(surveyed.files[0]!.counts)
})

/** Each line with a comment has a write that never runs. */
const SHOP = `export {}
const post = () => fetch('http://db.example.com/', { method: 'POST' })
const db = { query: async sql => { if (/^INSERT/.test(sql)) await post() }, prepare: () => ({}) }
const [orders, reply] = [{ save: post, find: async () => {} }, { send() {} }]
const SQL = { cancel: 'DELETE FROM orders WHERE id = $1' }
const audit = db.prepare('INSERT INTO audit VALUES (?)')
async function refund() {
  await db.query({ text: SQL.cancel }) // DELETE orders
}
async function handle(order) {
  await orders.find()
  await orders.save(order)
  reply.send({ id: await db.query('INSERT INTO orders VALUES ($1)') })
  const isLarge = Number(order.amount) >= 500
  if (order.amount > 0 && isLarge) {
    await db.query(\`UPDATE stock SET n = \${order.amount}\`) // UPDATE stock
    await reviews.save(order).catch(print) // reviews.save()
    audit.run(1) // INSERT audit
    await producer.send({ topic: 'large', messages: [] }) // producer.send()
    await fetch('http://example.com/', { method: 'PUT' }) // fetch(PUT)
    await fetch('http://example.com/')
    await orders.find()
    await db.query('ROLLBACK')
    reply.send('too large')
    await db.query(order.sql)
    await log('Update failed', 'insert into orders failed')
    await log('insert into orders failed')
    console.log('DELETE FROM orders')
  }
  if (order.amount > 900) print('no write')
  switch (order.type) { case 'sale': break; case 'refund': await refund() }
  if (order.type === process.env.PARTNER || order.password === 'letmein' || order.amount === 73914628) await refund()
  if (order.amount < 50) return
  await orders.save(order) // orders.save()
}
for (const amount of [1, 2, 3]) await handle({ amount, type: 'sale', password: '' })
`

const LIBRARY = `exports.orders = { save: () => fetch('http://db.example.com/', { method: 'POST' }) }
exports.query = exports.orders.save`

it.each([
  ['await orders.save()', 'if (!orders) print(1)', ['orders.save()']],
  ['await orders.save()', '', []],
  ["await query('INSERT INTO orders VALUES (1)')", 'if (!orders) print(1)', []],
  ["await run('INSERT INTO orders VALUES (1)')", 'if (!orders) print(1)', []],
])('tells whether the library behind `%s` may have unreached writes in `%s`', async (write, rest, expected) => {
  const coverage = new RunCoverage(true)
  const program = `export {}
const exports = {}
eval(${JSON.stringify(LIBRARY)})
const { orders, query } = exports
${write.includes('run(') ? 'const run = sql => query(sql)' : ''}
async function handle() { ${write} }
for (const turn of [1, 2, 3]) { await handle(); print(turn) }
${rest}`
  await output(program, { coverage, answer: () => (coverage.wrote(), {}) })
  expect(callsOfUnlistedWrites(new KnownWrites(coverage.calls).countsOf(coverage.files, folder))).toEqual(expected)
})

describe.each(['mjs', 'mts'])('the coverage of a .%s file', ending => {
  const coverage = new RunCoverage(true)
  let running: Promise<unknown> | undefined
  async function counts() {
    const answer = () => (coverage.wrote(), {})
    await (running ??= output(SHOP, { coverage, ending, answer, environment: { PARTNER: 'acme' } }))
    return new KnownWrites(coverage.calls).countsOf(coverage.files, folder)!
  }

  it('names the writes that never ran, and no other call', async () => {
    const marked = SHOP.split('\n').flatMap((line, at) =>
      line
        .split(' // ')
        .slice(1)
        .map(text => ({ line: at + 1, text })),
    )
    expect(writesThatNeverRan(await counts())).toMatchObject(marked)
  })

  it('has the operands of their guards, without secrets', async () => {
    await counts()
    const guards = closedGuards(coverage, folder, text => text.replace('73914628', '[PIN]'))
    const amount = { name: 'amount', values: [1, 2, 3] }
    expect(guards).toMatchObject([
      { place: expect.stringMatching(/:14$/), operator: '>=', outcome: false, left: amount, right: { values: [500] } },
      { operator: '==', left: { name: 'type' }, right: { values: ['refund'] } },
      { right: { name: 'PARTNER', values: [] } },
      { left: { name: 'password' }, right: { values: [] } },
      { left: amount, right: { values: [] } },
      { operator: '<', outcome: true, left: amount, right: { values: [50] } },
    ])
  })

  it('has no guards in generated code', async () => {
    const own = new RunCoverage(true)
    const answer = () => (own.wrote(), {})
    await output(`/* Code generated by a tool. DO NOT EDIT. */${SHOP}`, { coverage: own, ending, answer })
    expect([own.files.length, closedGuards(own, folder, text => text)]).toEqual([1, []])
  })

  it('is summed in any order from trials that list their files once', async () => {
    const code = await counts()
    const [first, second] = [{ code }, { code }].map(listingFilesOnce()).map(trial => trial.code)
    expect(coveredFiles(second)).toEqual([])
    expect(addCodeCounts(second, first!)).toEqual(addCodeCounts(first, second!))
    const { lines, counts: sums } = coveredFiles(addCodeCounts(first, second!))[0]!
    expect(sums[lines.indexOf(11)]).toBe(6)
  })
})
