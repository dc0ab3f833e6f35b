/** Tests how records are learned, with instrumented handlers that run here and not in a simulation. */
import { Ajv } from 'ajv'
import { describe, expect, it } from 'vitest'
import { addSecret } from '../../../src/base/secrets/secrets.ts'
import { projectOf } from '../../../src/init/project/project.ts'
import { FeedCode } from '../../../src/init/records/feed-code.ts'
import { hintsOf } from '../../../src/init/records/hints.ts'
import { instrument, WATCHER } from '../../../src/init/records/instrument.ts'
import type { Outcome } from '../../../src/init/records/outcome.ts'
import { Search } from '../../../src/init/records/search.ts'
import { type Shape, valueAt } from '../../../src/init/records/shape.ts'
import { Watcher } from '../../../src/init/records/watcher.ts'
import type { SideEffect } from '../../../src/service/side-effects.ts'

/** @param body of a handler that has the parsed value `e`, `headers`, `key`, `write(place, data)` and `kept`, a Map */
function learned(body: string, files: Readonly<Record<string, string>> = {}) {
  const source = instrument('/shop/main.js', `function handle(e, headers, key, write, kept, Ajv) { ${body} }`)
  const handle = new Function(WATCHER, '...given', `${source}; handle(...given)`)
  const kept = new Map<unknown, unknown>()
  let id = 1_500_000
  let earlier = [] as readonly SideEffect[]
  const outcomeOf = (shape: Shape): Outcome => {
    const watcher = new Watcher(shape, ++id)
    const written: SideEffect[] = []
    const write = (place: string, data: unknown) => written.push({ sink: place, text: JSON.stringify(data) ?? '' })
    const [value, headers] = ['value', 'headers'].map(root => watcher.watched(valueAt(shape, root, id) ?? {}, root))
    let isFatal = false
    try {
      handle(watcher, value, headers, valueAt(shape, 'key', id), write, kept, Ajv)
    } catch {
      isFatal = true
    }
    const { reads, demands, ideas, objections, coverage, errors } = watcher
    const before = earlier
    const sideEffects = (earlier = written.filter(({ text }) => text.includes(String(id))))
    const error = errors.length > 0 ? (errors[0] as Error).message : undefined
    const seen = { id, reads, demands, ideas, coverage, sideEffects, error, isFatal, writes: written.length }
    const rows = { neededRows: [], missedRows: [], otherRows: [], onlyReads: false }
    return { ...seen, ...rows, objections, isParsed: true, delayMs: 0, earlier: () => before }
  }
  const steps = new Search({ topic: 'orders', hints: hintsOf(projectOf(files)) }).run()
  for (let step = steps.next(); ; step = steps.next(outcomeOf(step.value.shape))) {
    if (step.done !== true) continue
    const { shape, hasEffect, outcome } = step.value
    return { hasEffect, outcome, code: new FeedCode(shape).fields([]), value: valueAt(shape, 'value', 1_000_042) }
  }
}

describe('the value of a record', () => {
  it('has the fields that the handler reads, as what it uses them', () => {
    const { value, hasEffect } = learned(`
      const { orderId, buyer } = e
      write('table bills', [orderId, buyer.town.trim(), e.rows.map(row => row.net.toFixed(2)), new Date(e.due)])`)
    expect(value).toEqual({
      orderId: 'order-1000042',
      buyer: { town: 'town' },
      rows: [{ net: 12 }],
      due: '2026-01-01T00:00:00.000Z',
    })
    expect(hasEffect).toBe(true)
  })

  it.each([
    ['===', "if (e.type === TYPES.paid) write('table a', e.orderId)"],
    ['a switch', "switch (e.type) { case 'ping': break; case TYPES.paid: write('table a', e.orderId) }"],
    ['an object', "const all = { ping() {}, [TYPES.paid]: () => write('table a', e.orderId) }; all[e.type]?.()"],
    ['a Map', "const all = new Map([[TYPES.paid, true]]); if (all.has(e.type)) write('table a', e.orderId)"],
    ['a list', "if (Object.values(TYPES).includes(e.type.toLowerCase())) write('table a', e.orderId)"],
  ])('has the constant that the handler expects by %s', (_, body) => {
    const { value } = learned(`const TYPES = { paid: ['order', 'paid'].join('.') }; ${body}`)
    expect(value).toEqual({ type: 'order.paid', orderId: 'order-1000042' })
  })

  it('passes one guard after the other, also in a copy of it, and leaves out a field that stops it', () => {
    const { value } = learned(`
      if (e.kind !== 'ship') return write('topic orders.dlq', e)
      if (e.cancelled) return
      const { weight, parcel } = { ...e.data }
      if (typeof e.gate !== 'number' || weight <= 500 || !/^P[A-Z]-\\d+$/.test(parcel)) return
      write('topic labels', parcel)`)
    const data = { weight: 501, parcel: expect.stringMatching(/^P[A-Z]-1000042$/) }
    expect(value).toEqual({ kind: 'ship', data, gate: 12 })
  })

  it('meets a check by hand that lists all that is wrong', () => {
    const { value, hasEffect } = learned(`
      const errors = []
      const isValidUuid = text => String(text).split('-').length === 5
      if (typeof e.value !== 'number') { errors.push('The processed value must be a number') }
      if (typeof e.heading !== 'number') { errors.push('no heading') }
      if (e.stars < 1 || e.stars > 5) { errors.push('wrong stars') }
      if (!['weak', 'strong'].includes(e.strength)) { errors.push('wrong strength') }
      if (e.region.length !== 3) { errors.push('wrong region') }
      if (!isValidUuid(e.car)) { errors.push('wrong car') }
      if (!Object.prototype.hasOwnProperty.call(e, 'depot')) { errors.push('no depot') }
      if (errors.length > 0) throw new Error(errors.join())
      write('table a', e)`)
    expect(hasEffect).toBe(true)
    expect(value).toMatchObject({ value: 12, heading: 12, stars: 2, strength: 'weak', region: 'reg' })
  })

  it('meets a schema whose validator only says no', () => {
    const { value } = learned(`
      const box = { type: 'object', required: ['width'], properties: { width: { type: 'integer', minimum: 50 } } }
      const properties = { ref: { type: 'string', minLength: 13 }, size: { enum: ['s'] }, box }
      const schema = { type: 'object', required: ['ref', 'size', 'box'], additionalProperties: false, properties }
      if (!kept.has('ajv')) kept.set('ajv', new Ajv().compile(schema))
      const validate = kept.get('ajv')
      if (validate(e)) write('table a', e)`)
    expect(value).toEqual({ ref: 'ref-1000042xx', size: 's', box: { width: 51 } })
  })

  it('is changed where a validator of something else has got a part of it', () => {
    const { value } = learned(`
      const issues = [{ code: 'invalid_format', format: 'uuid', path: ['bill', 'of'] }]
      const validate = ({ bill }) => (String(bill.of).length === 36 ? {} : { error: { issues } })
      if (!validate({ bill: { of: e.buyer } }).error) write('table a', e.buyer)`)
    expect(value).toEqual({ buyer: expect.stringMatching(/^a1000042-/) })
  })

  it('has the id in a number if the service keeps nothing else', () => {
    expect(learned("write('table a', Math.round(e.sensor))").value).toEqual({ sensor: 1_000_042 })
  })

  it('takes a sample of the project where the code gives no clue', () => {
    const body = "if (btoa(e.plan) + '' !== btoa('gold') + e.plan.slice(4)) return; write('table a', e.userId)"
    expect(learned(body).hasEffect).toBe(false)
    expect(learned(body, { 'README.md': 'Send `{ "plan": "gold" }`.' }).value).toMatchObject({ plan: 'gold' })
  })

  it('differs from record to record where the service drops duplicates', () => {
    const { value } = learned(
      "if (kept.get(e.seq + 0)) return; kept.set(e.seq + 0, true); write('table a', [e.orderId, e.seq])",
    )
    expect(value).toEqual({ orderId: 'order-1000042', seq: 1_000_042 })
  })
})

it('gives a record headers and a key only if the handler needs them', () => {
  expect(learned("write('table a', e.orderId)").code).toEqual({ value: 'id => ({ orderId: `order-${id}` })' })
  expect(learned("if (headers.source === 'web') write('table a', key)").code).toEqual({
    key: 'id => `key-${id}`',
    headers: "{ source: 'web' }",
    value: '() => ({})',
  })
})

it('sees a header that is read from a copy, as NestJS makes one', () => {
  const body =
    "const message = () => ({ headers: { ...headers } }); if (message().headers['x-a'] === 'b') write('table a', e.id)"
  expect(learned(body).code['headers']).toBe("{ 'x-a': 'b' }")
})

it('puts no secret into a record', () => {
  const body = "if (headers.token === 'x9-the-very-secret') write('table a', e.id)"
  expect(learned(body).hasEffect).toBe(true)
  addSecret({ name: 'API_TOKEN', value: 'x9-the-very-secret', source: 'environment' })
  expect(JSON.stringify(learned(body).code)).not.toContain('x9-the-very-secret')
})

it.each([
  ['only reaches a dead-letter topic', "write('topic orders.dlq', e)"],
  [
    'is kept with its error',
    "try { throw new Error('a bad signature') } catch (x) { write('table a', [e, x.message]) }",
  ],
  ['makes the handler throw afterwards', "write('table a', e); throw new Error('no')"],
  ['works only once', "if (kept.size === 0) write('table a', e); kept.set(1, 1)"],
])('has not learned a record that %s', (_, body) => {
  expect(learned(body).hasEffect).toBe(false)
})

it('instruments code so that it does what it did, on the same lines', () => {
  const source = `function run(none, { a = 1 } = {}, ...rest) {
    class A { #x = 1; constructor() { this.y = this.#x } static is(one) { return #x in one } }
    class B extends A { constructor() { super(); this.z = [2] } }
    const space = { B, list: [3, 1], method() { return this.list.length } }
    let seen = ''
    for (const one of space.list) switch (one) { case 3: case 2: seen += 'a'; default: seen += 'b' }
    if (a > 0) seen += 'c'
    else if (a < 0) seen += 'd'
    try { none.x } catch { seen += 'e' }
    delete space.list[1]
    return[none?.a.b.c, typeof undeclared === 'undefined', new space.B().z[0], space.method(), (1, space).list, seen, A.is(new B())]
  }`
  const rewritten = instrument('/shop/main.js', source)
  const resultOf = (code: string) => new Function(WATCHER, `${code}; return run()`)(new Watcher(new Map(), 0))
  expect(rewritten).toContain(WATCHER)
  expect(resultOf(rewritten)).toEqual(resultOf(source))
  expect(rewritten.split('\n')).toHaveLength(source.split('\n').length)
})
