/** Tests which repeated calls belong to a process, as a login does, and which are the work of a record. */
import { expect, it } from 'vitest'
import { type Delivery, type Model, type World, worstReportOf } from './model-service.ts'
import { claims, DOWN, faultAtRecord2, registering, REGISTRY, TWICE } from './billing-services.ts'

const REGISTRY_SINK = `POST ${REGISTRY}`
const ISSUES = { tokenIssuers: [REGISTRY_SINK] }
const keyed = (key: string, body: string): Model => ({ ...registering(0, body), step: () => ({ key }) })
const EACH_TIME: Model = { handle: (one, world) => (world.call(REGISTRY, { name: 'billing' }), claims(one, world)) }
const FORGETS_USER: Model = {
  value: '{"customer":"ada"}',
  baseline: ISSUES,
  handle(one, world) {
    if (one.n === 0 || one.fault) world.call(REGISTRY, { name: one.fault ? 'undefined' : 'ada' })
    claims(one, world)
  },
}
/** Each process logs in during its first record. The record `n` has the key `user<n>`. */
const loggingIn = (session: (n: number, world: World) => string): Model => ({
  value: '{"customer":"ada","payee":"bob"}',
  step: n => ({ key: `user${n}` }),
  baseline: ISSUES,
  handle(one, world) {
    if (one.n === 0 || one.fault) world.call(REGISTRY, { session: session(one.n, world) })
    claims(one, world)
  },
})

it.each<[string, Model, readonly Delivery[], string]>([
  ['only a later record causes it', registering(1), faultAtRecord2('restart'), 'handled-twice'],
  ['it has a value of the input', registering(0, 'ada'), faultAtRecord2('restart'), 'handled-twice'],
  ['that value is in a text', registering(0, 'Welcome, ada!'), faultAtRecord2('restart'), 'handled-twice'],
  [
    'that value is in its path',
    registering(0, 'billing', `${REGISTRY}/ada`),
    faultAtRecord2('restart'),
    'handled-twice',
  ],
  ['it has the key of a record', keyed('bob', 'bob'), faultAtRecord2('restart'), 'handled-twice'],
  ['it has a default key', keyed('k7', 'k7'), faultAtRecord2('restart'), 'handled-twice'],
  ['it has a field of a key', keyed('{"user":"bob"}', 'bob'), faultAtRecord2('restart'), 'handled-twice'],
  ['it lacks the key', keyed('bob', 'billing'), faultAtRecord2('restart'), 'nothing'],
  ['the key is short enough to occur in any call', keyed('1', 'version 1'), faultAtRecord2('restart'), 'nothing'],
  ['that value is only a part of a word', registering(0, 'adapter'), faultAtRecord2('restart'), 'nothing'],
  [
    'its response was lost',
    { ...registering(), trial: { lostResponses: [{ sink: REGISTRY_SINK, process: '0' }] } },
    DOWN,
    'nothing',
  ],
  ['it is a login', { ...registering(), baseline: { logins: [REGISTRY_SINK] } }, DOWN, 'nothing'],
  ['only the trial needs it, to renew a token', { ...registering(9), trial: ISSUES }, DOWN, 'nothing'],
  ['only the trial makes it, and gets no token', registering(9), DOWN, 'wrong-state'],
  ['it fetches a token for each record', { ...EACH_TIME, baseline: ISSUES }, TWICE, 'nothing'],
  ['it fetches no token for each record', EACH_TIME, TWICE, 'handled-twice'],
  [
    'each process logs in with a word of the input',
    { ...registering(0, 'ada'), baseline: ISSUES },
    faultAtRecord2('restart'),
    'nothing',
  ],
  ['a later login has other input', FORGETS_USER, faultAtRecord2('restart'), 'wrong-state'],
  [
    'each login has the same input beside a nonce',
    loggingIn((_, world) => `ada-${world.random()}`),
    faultAtRecord2('restart'),
    'nothing',
  ],
  [
    'each login has the input of another record beside a nonce',
    loggingIn((n, world) => `ada-user${n}-${world.random()}`),
    faultAtRecord2('restart'),
    'handled-twice',
  ],
  [
    'a later login has the same input in another order',
    loggingIn(n => (n === 0 ? 'ada for bob' : 'bob for ada')),
    faultAtRecord2('restart'),
    'wrong-state',
  ],
  ['it returns a token, but has input', { ...registering(0, 'ada'), baseline: ISSUES }, DOWN, 'handled-twice'],
])(
  'a repeated call without an id passes only if it belongs to a process: %s',
  async (_, model, deliveries, expected) => {
    expect(await worstReportOf([model, deliveries])).toBe(expected)
  },
)
