/** Which of the user's samples `trial init` makes the steps of entities. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { givenRecords } from '../../src/init/given/given-input.ts'
import { entitiesOf } from '../../src/init/records/draft-entities.ts'
import { feedOf } from '../../src/init/records/record-plan.ts'
import { emptyFolder } from '../cli/run-cli.ts'

const record = (topic: string, key: string | null, value: object, ts?: number): string =>
  JSON.stringify({ topic, partition: 0, offset: 0, ts, key, payload: JSON.stringify(value) })

function feedsIn(...files: (readonly string[])[]) {
  const paths = files.map(lines => {
    const path = join(emptyFolder(), 'samples.jsonl')
    writeFileSync(path, lines.join('\n'))
    return path
  })
  return givenRecords(paths, String).map(({ topic, plans }) => feedOf(topic!, plans[0]!))
}

/** Returns each entity as the topics and positions of its steps. */
function entitiesIn(...files: (readonly string[])[]): readonly string[] {
  const feeds = feedsIn(...files)
  return entitiesOf({ feeds }).map(({ steps }) => steps.map(({ topic, sample }) => topic + sample).join(' '))
}

type KeyOf = (order: string, type: string, at: number) => string | null

const orders = (events: string, keyOf: KeyOf = order => order): readonly string[] =>
  events.split(', ').map((event, at) => {
    const [orderId, type] = `o-${event}`.split(' ') as [string, string]
    return record('o', keyOf(orderId, type, at), { eventId: `e-${at}`, tenantId: 't-1', orderId, type })
  })

it.each<[string, KeyOf]>([
  ['the order', order => order],
  ['a tenant', () => 't-1'],
  ['the type', (_, type) => type],
  ['the event', (_order, _type, at) => `e-${at}`],
  ['null', () => null],
])('keeps each whole lifecycle of an interleaved dump once if the key is %s', (_, keyOf) => {
  const dump = '0 paid, 1 made, 2 made, 0 sent, 1 paid, 3 made, 2 paid, 3 void, 1 sent, 2 sent, 4 made'
  expect(entitiesIn(orders(dump, keyOf))).toEqual(['o2 o5 o9', 'o6 o8'])
})

it('does not relate orders by their tenant', () => {
  expect(entitiesIn(orders('1 made, 2 made, 3 made'))).toEqual([])
})

it('orders the steps of several files by their timestamps', () => {
  const payments = [1, 2].map(n => record('p', `p-${n}`, { paymentId: `p-${n}`, orderId: `o-${n}` }, 20 + n))
  const events = ['made', 'sent'].flatMap((type, at) =>
    [1, 2].map(n => record('o', `o-${n}`, { orderId: `o-${n}`, type }, 10 + 20 * at + n)),
  )
  expect(entitiesIn(payments, events)).toEqual(['o1 p1 o3'])
})

it('puts a parent before each child, without chaining the children', () => {
  const dump = [record('t', 't-1', { tenantId: 't-1' }), ...orders('1 made, 2 made, 1 paid, 2 void')]
  expect(entitiesIn(dump)).toEqual(['t1 o2 o4', 't1 o3 o5'])
})

it.each([
  ['paid', []],
  ['void', ['o4 o5']],
])('keeps an entity without its parent only for a new type of event: %s', (last, kept) => {
  const others = ['made', last].map(type => record('o', 'o-9', { tenantId: 't-2', orderId: 'o-9', type }))
  const dump = [record('t', 't-1', { tenantId: 't-1' }), ...orders('1 made, 1 paid'), ...others]
  expect(entitiesIn(dump)).toEqual(['t1 o2 o3', ...kept])
})

const scans = (...codes: string[]) =>
  feedsIn(codes.map((code, at) => record('hub.scans', `P-${at >> 1}`, { no: `P-${at >> 1}`, code })))

it.each([
  ['HUB', false],
  ['VAN', true],
])('takes a word that recurs in another entity for a type, and not for an id: %s', (third, isId) => {
  expect(scans('HUB', 'DOOR', third)[0]!.fields['samples']!.includes('value.code')).toBe(isId)
})

it('names an entity after its topic if no field names it', () => {
  expect(entitiesOf({ feeds: scans('HUB', 'DOOR') })).toMatchObject([{ name: 'hub-scans' }])
})

it('finds the rare lifecycle in a large dump, and keeps it whole', () => {
  const usual = Array.from({ length: 100 }, (_, n) => `${n + 1} made, ${n + 1} paid`)
  expect(entitiesIn(orders(['0 made', ...usual, '0 void'].join(', ')))).toEqual(['o1 o202', 'o2 o3'])
})

it('keeps equal lifecycles that differ in a flag', () => {
  const dump = [false, false, true].flatMap((isGift, n) =>
    ['made', 'paid'].map(type => record('o', `o-${n}`, { orderId: `o-${n}`, type, isGift })),
  )
  expect(entitiesIn(dump)).toEqual(['o1 o2', 'o5 o6'])
})

it('keeps the first steps of a long entity', () => {
  expect(entitiesIn(orders(Array(40).fill('1 changed').join(', ')))).toEqual(['o1 o2 o3'])
})

const tombstone = (key: string): string => JSON.stringify({ topic: 'o', partition: 0, offset: 0, key, payload: null })

it('makes a tombstone the last step of its entity, and names one that deletes no sample', () => {
  const made = orders('1 made, 2 made, 1 paid')
  expect(entitiesIn([tombstone('o-9'), ...made, tombstone('o-2')])).toEqual(['o2 o4', 'o3 o5'])
  const path = join(emptyFolder(), 'samples.jsonl')
  writeFileSync(path, [...made, tombstone('o-9')].join('\n'))
  expect(givenRecords([path], String)[0]!.assumes!.join()).toMatch(/left out +sample 4 .*tombstone/)
})
