/** Without faults, each input succeeds and each listed result is written, unless the definition names the refusal. */
import { describe, expect, it } from 'vitest'
import { type Handler, idOf, type Model, outcomeOf, requestOf, upTo, verdictOf } from './model-service.ts'

const bills: Handler = ({ id }, world) => world.put('bills', { id })
const whyOf = async (model: Model, deliveries = [0, 2]) => {
  const { whyNothingChecked, whyPartlyChecked } = await verdictOf(model, deliveries)
  return whyNothingChecked ?? whyPartlyChecked
}
const unknown = (reasonCode: string, line: string) => ({ reasonCode, reason: expect.stringContaining(line) })

describe('dead letters', () => {
  const rejecting = (isRejected: (n: number) => boolean, isNamed?: (n: number) => boolean): Model => ({
    handle: (one, world) => (isRejected(one.n) ? world.send('dlq', one.id) : bills(one, world)),
    value: n => `{"n":${n}}`,
    feeds: [{ name: 'orders', deadLettered: ({ value }) => isNamed?.((value as { n: number }).n) ?? false }],
    sinks: { 'topic dlq': { role: 'dead-letter' } },
  })

  it.each([
    ['the baseline', 3, [0, 2]],
    ['only the trial', 20, [0, 20]],
  ])('of a single record that %s has must be named', async (_, rejected, deliveries) => {
    const isRejected = (n: number): boolean => n === rejected
    expect(await whyOf(rejecting(isRejected), deliveries)).toMatchObject(unknown('dead-lettered', 'deadLettered: '))
    expect(await outcomeOf(rejecting(isRejected, isRejected), deliveries)).toBe('valid')
  })

  it('of samples are named by their positions', async () => {
    const model = { ...rejecting(n => n % 2 === 1), origin: (n: number) => ({ sample: (n % 4) + 1 }) }
    expect(await whyOf(model)).toMatchObject(unknown('dead-lettered', 'deadLettered: [2, 4]'))
  })

  const isThird = (n: number): boolean => n === 3
  const isLast = (n: number): boolean => n === 20

  it.each<[string, Handler]>([
    ['dropped', (one, world) => isThird(one.n) || bills(one, world)],
    ['accepted', bills],
  ])('that are named must not be %s', async (_, handle) => {
    const model = { ...rejecting(isThird, isThird), handle }
    expect(await whyOf(model)).toMatchObject(unknown('missing-dead-letter', `record ${idOf(3)} of orders`))
  })

  it('that are named are also required of input that the baseline lacks', async () => {
    const model = rejecting(isLast, isLast)
    expect(await whyOf({ ...model, handle: bills }, [0, 20])).toMatchObject({ reasonCode: 'missing-dead-letter' })
    const handle: Handler = (one, world) => isLast(one.n) || bills(one, world)
    expect(await outcomeOf({ ...model, handle }, [0, 20])).toBe('never-handled')
  })

  it('that are named must not be lost to a fault', async () => {
    const model = rejecting(isThird, isThird)
    const handle: Handler = (one, world) => (one.fault ? undefined : model.handle(one, world))
    const { findings } = await verdictOf({ ...model, handle }, [0, [3, 'drop']])
    expect(findings).toMatchObject([{ anomaly: 'never-handled', because: expect.stringContaining('a dead letter') }])
  })

  it('are not said to reach a result', async () => {
    const model = rejecting(isThird, isThird)
    const handle: Handler = (one, world) => {
      model.handle(one, world)
      if (!isThird(one.n) && !one.fault) world.send('billed', one.id)
    }
    const { findings } = await verdictOf({ ...model, handle }, [0, [2, 'no send']])
    expect(findings[0]!.because).toContain('every record of orders with a result reaches topic billed')
  })

  it('of all records cannot be named', async () => {
    const all = (): boolean => true
    expect(await whyOf(rejecting(all, all))).toMatchObject(unknown('dead-lettered', 'seems to reject them'))
  })
})

it('a refused request must have its status in `refusals`', async () => {
  const model: Model = { handle: (one, world) => one.n !== 3 && bills(one, world), hasRequests: true, invalid: 3 }
  const source = () => 'POST /'
  expect(await whyOf({ ...model, source, refusals: { 'POST /': [409] } })).toMatchObject(
    unknown('requests-failed', "refusals: { 'POST /': [409, 422] }"),
  )
  expect(await outcomeOf({ ...model, source, refusals: { 'POST /': [422] } }, upTo(5))).toBe('valid')
})

it('so must one that only the trial has, unless a run without faults accepts it', async () => {
  const source = () => 'POST /'
  const model: Model = { handle: (one, world) => one.n !== 20 && bills(one, world), hasRequests: true, source }
  const refusing = { ...model, invalid: 20 }
  expect(await whyOf(refusing, [0, 20])).toMatchObject(unknown('requests-failed', "refusals: { 'POST /': [422] }"))
  expect(await outcomeOf({ ...refusing, refusals: { 'POST /': [422] } }, [0, 20])).toBe('valid')
  expect(await outcomeOf({ ...model, step: n => n === 20 && requestOf(n, 500) }, [0, 20])).toBe('valid')
})

describe('a listed result', () => {
  const handle: Handler = (one, world) => (bills(one, world), world.send('billed', one.id))

  it.each<[string, Partial<Model>]>([
    ['topic mails', { writes: [{ name: 'billed' }, { name: 'mails' }] }],
    ['table mails', { sinks: { 'table mails': { optional: true } } }],
    ['host mail.example', { sinks: { 'host mail.example': {} } }],
    ['key mail:*', { redis: { results: ['mail:*'] } }],
  ])('such as %s must be written, or have another role', async (sink, listed) => {
    const line = `'${sink}': { role: 'bookkeeping' }`
    expect(await whyOf({ handle, ...listed })).toMatchObject(unknown('unwritten-result', line))
    expect(await outcomeOf({ handle, ...listed, sinks: { [sink]: { role: 'bookkeeping' } } }, [0])).toBe('valid')
  })

  it('is reported with the unlisted topic that is written, and without the output under faults', async () => {
    const { reason } = (await whyOf({ handle, writes: [{ name: 'biled' }] }))!
    expect(reason).toContain('The service writes to topic billed, which the definition does not list.')
    expect(reason).not.toContain('At the end')
  })
})

it.each<[string, Handler, string | undefined]>([
  ['orders.rejected', () => {}, 'sink-role-needed'],
  ['orders.rejected', bills, 'sink-role-needed'],
  ['orders.DLT', bills, 'sink-role-needed'],
])('the result %s needs a stated role if it may hold refusals: case %#', async (topic, more, code) => {
  const handle: Handler = (one, world) => (more(one, world), world.send(topic, one.id))
  expect((await whyOf({ handle, sinks: { [`topic ${topic}`]: {} } }))?.reasonCode).toBe(code)
  expect(await outcomeOf({ handle, sinks: { [`topic ${topic}`]: { role: 'result' } } }, [0])).toBe('valid')
})

it('a table of rejections needs a stated role if all records reach it, although their offsets are stored', async () => {
  const rejecting =
    (isRejected: (n: number) => boolean): Handler =>
    ({ id, n }, world) => {
      world.put(isRejected(n) ? 'rejected_records' : 'bills', { key: id })
      world.put('progress', { key: 'orders', next: n })
    }
  const handle = rejecting(() => true)
  expect(await whyOf({ handle })).toMatchObject(unknown('sink-role-needed', 'table rejected_records'))
  expect(await outcomeOf({ handle, sinks: { 'table rejected_records': { role: 'result' } } }, [0])).toBe('valid')
  const sinks = { 'table rejected_records': {}, 'table bills': {} }
  expect(await whyOf({ handle: rejecting(n => n % 2 === 0), sinks })).toBeUndefined()
})

describe('a sink that the definition does not list', () => {
  const odd: Handler = ({ id, n }, world) => world.put(n % 2 === 0 ? 'bills' : 'set_aside', { id })
  const all: Handler = ({ id }, world) => world.put('set_aside', { id })
  const feeds = [{ name: 'charges' }, { name: 'refunds' }]
  const unreached = (table: string) => ({
    unreachedWrites: [{ text: 'INSERT (main.js:7)', kind: 'table' as const, table }],
  })

  it.each<[string, Model]>([
    ['only some records of a feed reach it', { handle: odd }],
    ['only one of two feeds reaches it', { handle: odd, feeds }],
    [
      'it takes the place of a result, although an inbox has all records',
      {
        handle: (one, world) => (world.claim('inbox', one.id), odd(one, world)),
        feeds,
        sinks: { 'table bills': {}, 'table inbox': {} },
      },
    ],
    ['another write never runs', { handle: all, baseline: unreached('table bills') }],
    [
      'another write never runs, and only an inbox is listed',
      {
        handle: (one, world) => (world.claim('inbox', one.id), all(one, world)),
        baseline: unreached('table bills'),
        sinks: { 'table inbox': {} },
      },
    ],
    [
      'a call is never made',
      { handle: all, baseline: { unreachedWrites: [{ text: 'POST (main.js:7)', kind: undefined, table: undefined }] } },
    ],
    ['another table is never written', { handle: all, baseline: { tables: ['table set_aside', 'table bills'] } }],
  ])('may hold rejections if %s', async (_, model) => {
    expect(await whyOf(model)).toMatchObject(unknown('sink-role-needed', "'table set_aside': {}"))
    const sinks = { ...model.sinks, 'table set_aside': {}, ...(model.handle === odd && { 'table bills': {} }) }
    expect(await outcomeOf({ ...model, sinks }, [0, 1])).toBe('valid')
  })

  it.each<[string, Model]>([
    ['the service has no other', { handle: all, feeds }],
    ['the write that never runs is to the same table', { handle: all, baseline: unreached('table set_aside') }],
    [
      'the write that never runs is for dead letters',
      { handle: all, baseline: unreached('table parked'), sinks: { 'table parked': { role: 'dead-letter' } } },
    ],
  ])('is a result if %s', async (_, model) => expect(await outcomeOf(model, [0, 1])).toBe('valid'))
})
