/** Tests what `delivery: 'at-least-once'` accepts, what it still reports, and when a finding suggests it. */
// @module-tag guard
import { expect, it } from 'vitest'
import type { SinkDefinition } from '../../../src/service/definition/sink-definition.ts'
import { keyValue, REGISTER } from '../hosting/api/services.ts'
import { type Handler, outcomeOf, upTo, verdictOf } from './model-service.ts'
import type { World } from './model-world.ts'
import { EPOCH_MS } from '../../../src/base/time.ts'

const SIX = upTo(6)
const REPEATED = [...SIX, 2]
const atLeastOnce = (handle: Handler, more: SinkDefinition = {}) => ({
  handle,
  sinks: { 'topic out': { delivery: 'at-least-once', ...more } } as const,
})

const relay: Handler = ({ id }, world) => {
  if (world.get('outbox', id) === undefined) world.put('outbox', { key: id, event: world.random() })
  world.send('out', world.get('outbox', id))
}

it('at-least-once delivery accepts the copies of a stored event, and is suggested for them', async () => {
  expect(await verdictOf(atLeastOnce(relay), REPEATED)).toMatchObject({ outcome: 'valid', acceptedRepeats: [{}] })
  expect(await verdictOf({ handle: relay }, REPEATED)).toMatchObject({
    outcome: 'handled-twice',
    evidence: { accept: "'topic out': { delivery: 'at-least-once' }" },
  })
})

it.each(['key', 'value', 'headers'])(
  'at-least-once delivery reports a repeat with a new event id in the %s, unless that is ignored',
  async part => {
    const handle: Handler = ({ id }, world) => {
      world.send('out', { id })
      Object.assign(world.sent.at(-1)!.fields!, { [part]: { id, event: world.random() } })
    }
    expect(await outcomeOf(atLeastOnce(handle), REPEATED)).toBe('handled-twice')
    expect(await outcomeOf(atLeastOnce(handle, { ignore: [`${part}.event`] }), REPEATED)).toBe('valid')
  },
)

it.each<[string, (us: number) => unknown]>([
  ['a text', us => new Date(EPOCH_MS + us).toISOString()],
  ['a number', us => EPOCH_MS * 1_000 + us],
])(
  'at-least-once delivery is suggested with `ignore` if only a time in %s differs, and no event id',
  async (_, time) => {
    const handle: Handler = ({ id }, world) => world.send('out', { id, at: time(world.now) })
    expect((await verdictOf({ handle }, REPEATED)).evidence).toMatchObject({
      accept: "'topic out': { delivery: 'at-least-once', ignore: ['value.at'] }",
    })
    expect(await outcomeOf(atLeastOnce(handle, { ignore: ['value.at'] }), REPEATED)).toBe('valid')
    const newId: Handler = ({ id }, world) => world.send('out', { id, at: time(world.now), event: world.random() })
    expect((await verdictOf({ handle: newId }, REPEATED)).evidence).toMatchObject({
      accept: '',
      differsIn: ['value.at', 'value.event'],
    })
  },
)

it('at-least-once delivery is not suggested if another repeat in the topic has other content', async () => {
  const handle: Handler = ({ id, fault }, world) => world.send('out', { id, fault })
  const { evidence } = await verdictOf({ handle }, [...REPEATED, [4, 'again']])
  expect(evidence).toMatchObject({ accept: '' })
})

it.each([true, false])(
  'at-least-once delivery treats copies alike with and without an id (with an id: %s)',
  async hasId => {
    const handle: Handler = ({ id, n, fault }, world) => {
      if (world.claim('inbox', id) || fault === 'new time') world.memory[n] = world.random()
      if (fault !== 'no send') world.send('out', { ...(hasId && { id }), cents: n % 2, at: world.memory[n] })
    }
    expect(await outcomeOf(atLeastOnce(handle), REPEATED)).toBe('valid')
    expect(await outcomeOf(atLeastOnce(handle), [...SIX, [2, 'new time']])).toBe('handled-twice')
    expect(await outcomeOf(atLeastOnce(handle, { ignore: ['value.at'] }), [...SIX, [2, 'new time']])).toBe('valid')
    expect(await outcomeOf(atLeastOnce(handle), [...REPEATED, [7, 'no send']])).toBe('never-handled')
    expect(await outcomeOf({ ...atLeastOnce(handle), limits: { copies: 0 } }, REPEATED)).toBe('limit-exceeded')
    expect(await verdictOf({ handle }, REPEATED)).toMatchObject({
      outcome: 'handled-twice',
      evidence: { accept: "'topic out': { delivery: 'at-least-once' }" },
    })
  },
)

it('at-least-once delivery reports a loss among records that differ only in a generated id', async () => {
  const handle: Handler = ({ id, n, fault }, world) => {
    if (world.claim('inbox', id)) world.memory[n] = world.random()
    if (fault !== 'no send') world.send('out', { event: world.memory[n] })
  }
  expect(await outcomeOf(atLeastOnce(handle), [...REPEATED, 2, 6])).toBe('valid')
  expect(await outcomeOf(atLeastOnce(handle), [...REPEATED, 2, [6, 'no send']])).toBe('never-handled')
  expect(await outcomeOf(atLeastOnce(handle), [0, 1, 2, 2, [3, 'no send']])).toBe('never-handled')
  expect((await verdictOf(atLeastOnce(handle), REPEATED)).warnings).toEqual([])
})

it.each([1, 2])(
  'at-least-once delivery says that %i later copies may hide a loss among equal records',
  async copies => {
    const handle: Handler = ({ id, fault }, world) => {
      world.claim('inbox', id)
      if (fault !== 'no send') world.send('out', { cents: 1 })
    }
    expect(await verdictOf(atLeastOnce(handle), [...SIX, [6, 'no send'], ...upTo(copies)])).toMatchObject({
      outcome: 'valid',
      counts: { state: expect.arrayContaining([expect.objectContaining({ canHideLoss: true })]) },
    })
    expect(await outcomeOf(atLeastOnce(handle), [...SIX, ...upTo(copies), [6, 'no send']])).toBe('never-handled')
  },
)

it.each([
  ['the id of a batch', 'batch', Infinity],
  ['a small random number', 'same number', 10_000],
])(
  'two events that share %s leave the trial unknown, and are not reported as a loss and a copy',
  async (_, shared, range) => {
    const handle: Handler = ({ id, fault }, world) => {
      world.claim('inbox', id)
      if (fault !== shared || world.memory.length === 0) world.memory[0] = world.random() % range
      world.send('out', { tag: world.memory[0] })
    }
    expect(await outcomeOf(atLeastOnce(handle), [...SIX, [6, shared]])).toBe('unknown')
  },
)

it('at-least-once delivery accepts copies in a topic where two events have the same time', async () => {
  const handle: Handler = ({ id, n, fault }, world) => {
    if (world.claim('inbox', id)) world.memory[n] = fault === 'same time' ? world.memory[n - 1]! : world.now
    world.send('out', { at: EPOCH_MS * 1_000 + world.memory[n]! })
  }
  expect(await outcomeOf(atLeastOnce(handle), [...REPEATED, [6, 'same time']])).toBe('valid')
})

it('at-least-once delivery reports the loss of one of two equal records, despite another copy', async () => {
  const handle: Handler = ({ id, n, fault }, world) => {
    for (const kind of fault === 'loss' ? ['on', 'off'] : ['on', 'off', 'on']) world.send('out', { id, kind })
    world.send('out', { n })
  }
  expect(await outcomeOf(atLeastOnce(handle), REPEATED)).toBe('valid')
  expect(await outcomeOf(atLeastOnce(handle), [...REPEATED, [6, 'loss']])).toBe('never-handled')
})

it('at-least-once delivery reports an item that is twice in one record', async () => {
  const flush = (world: World): void => {
    if (world.memory.length > 0) world.send('out', { items: world.memory.splice(0).map(id => ({ id, cents: 5 })) })
  }
  const handle: Handler = ({ id, fault }, world) => {
    world.memory.push(id)
    if (fault !== 'batch') flush(world)
  }
  const model = { ...atLeastOnce(handle), end: flush }
  expect(await outcomeOf(model, [0, [1, 'batch'], 2])).toBe('valid')
  expect(await outcomeOf(model, [0, [1, 'batch'], [1, 'batch'], 2])).toBe('handled-twice')
})

it.each([
  ['debit credit', 'debit debit credit', 'valid'],
  ['debit credit', 'debit debit', 'never-handled'],
  ['on off on', 'on off on on', 'valid'],
  ['on off on', 'on off', 'never-handled'],
])('with at-least-once delivery, a step that should send "%s" and sends "%s" is %s', async (usual, sent, expected) => {
  const handle: Handler = ({ id, fault = usual }, world) => {
    for (const kind of (fault === 'batch' ? usual : fault).split(' ')) world.send('out', { id, kind })
  }
  expect(await outcomeOf(atLeastOnce(handle), [...SIX, [6, sent]])).toBe(expected)
})

it.each([
  [[5], 'valid'],
  [[4, 5], 'valid'],
  [[4], 'handled-twice'],
])('in a compacted topic, copies of %j after the record 5 are %s', async (copies, expected) => {
  const handle: Handler = ({ id }, world) => {
    world.send('out', { id }, 'account')
    Object.assign(world.sent.at(-1)!, { replaces: 'account' })
  }
  expect(await outcomeOf(atLeastOnce(handle), [...SIX, ...copies])).toBe(expected)
})

it('a definition is rejected if `delivery` has an unknown value, or its sink is not a topic', () => {
  const defining = (sink: string, delivery: string) => () =>
    keyValue(
      { ...REGISTER, consistency: 'linearizable' },
      {},
      { feeds: [{ name: 'in' }], sinks: { [sink]: { delivery } as SinkDefinition } },
    )
  expect(defining('topic out', 'at-least-once')).not.toThrow()
  expect(defining('topic out', 'at-most-once')).toThrow(expect.objectContaining({ code: 'config' }))
  expect(defining('host pay.test', 'at-least-once')).toThrow(expect.objectContaining({ code: 'config' }))
})

it.each<[string, (world: World) => string | number, string[] | undefined]>([
  ['a random value', world => world.random(), ['extra']],
  ['a time', world => new Date(EPOCH_MS + world.now).toISOString(), undefined],
  ['nothing else', () => 1, undefined],
])(
  'repeated rows without an id list their differing fields, if they have a new key and %s',
  async (_, extra, differsIn) => {
    const handle: Handler = ({ id, n }, world) => {
      world.claim('inbox', id)
      world.put('vouchers', { key: world.random(), cents: n, extra: extra(world) })
    }
    const { evidence } = await verdictOf({ handle }, REPEATED)
    const accept = differsIn ? '' : "'table vouchers': { allowed: ['handled-twice'] }"
    expect({ differsIn: undefined, ...(evidence as object) }).toMatchObject({
      difference: 'repeated',
      accept,
      differsIn,
    })
  },
)
