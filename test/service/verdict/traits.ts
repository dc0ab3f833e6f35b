/**
 * Defines the traits and mistakes of a generated service, which keeps the subscription plans of customers. Both the
 * model of that service and its real program (test/e2e/combinations) are built from them.
 *
 * A new trait needs its code in test/e2e/combinations/program.ts, and in subscription-service.ts beside this file.
 */
import fc from 'fast-check'

/** The first value of each trait is that of the plainest service. */
export const TRAITS = {
  /** Each event creates a plan, or later events also change and cancel it. */
  input: ['independent', 'lifecycle'],
  eventId: ['present', 'absent'],
  /** Further plans come from a second topic, or from HTTP requests. */
  secondInput: ['none', 'topic', 'requests'],
  ignores: ['nothing', 'one-type'],
  handler: ['message', 'batch', 'partitions'],
  /** How the service recognizes an event that it has applied. */
  guard: ['inbox', 'offsets', 'version'],
  cancel: ['update', 'delete'],
  total: ['none', 'customer', 'global'],
  /** A ledger refers to the plan by its id, or by a key that the database generates. */
  history: ['none', 'by-id', 'by-serial'],
  output: ['none', 'outbox-marked', 'outbox-deleted', 'direct', 'transaction'],
  outputId: ['entity', 'event'],
  http: ['none', 'effect'],
  timer: ['none', 'heartbeat', 'snapshot'],
  /** Which events go to a dead-letter topic: those of an unknown type, or those whose work fails twice. */
  deadLetters: ['none', 'invalid', 'failed'],
  cache: ['none', 'redis'],
} as const

export type Trait = keyof typeof TRAITS
export type Traits = { readonly [Name in Trait]: (typeof TRAITS)[Name][number] }

export const NAMES = Object.keys(TRAITS) as Trait[]
const PLAIN = Object.fromEntries(NAMES.map(name => [name, TRAITS[name][0]])) as Traits

export const hasOutbox = ({ output }: Traits): boolean => output.startsWith('outbox')
export const mayRepeatOutput = (traits: Traits): boolean => hasOutbox(traits) || traits.output === 'direct'

/** Returns why no correct service has these traits, or undefined if one does. */
export function conflictIn(traits: Traits): string | undefined {
  const { input, eventId, secondInput, guard, cancel, output, outputId, deadLetters } = traits
  if (cancel === 'delete' && input === 'independent') return 'only a lifecycle cancels plans'
  if (cancel === 'delete' && guard === 'version') return 'a deleted row would forget its version'
  if (outputId === 'event' && (output === 'none' || eventId === 'absent')) return 'no output can hold an event id'
  if (secondInput === 'requests' && output !== 'none' && !hasOutbox(traits))
    return 'nobody repeats a request that fails between its commit and its send'
  if (deadLetters === 'failed' && input === 'lifecycle')
    return 'a dead letter that is delivered again would overwrite later events of its plan'
  return undefined
}

/** For each mistake, the traits under which it does harm. */
const MISTAKES = {
  'no-guard': ({ history, output }) => history !== 'none' || output === 'outbox-marked',
  'guard-outside': ({ guard }) => guard !== 'version',
  'guard-in-cache': ({ cache }) => cache === 'redis',
  'lost-update': ({ total }) => total !== 'none',
  'swallowed-error': () => true,
  'send-not-awaited': mayRepeatOutput,
  'offset-outside-transaction': ({ output }) => output === 'transaction',
  'random-key': ({ http }) => http === 'effect',
  'status-ignored': ({ http }) => http === 'effect',
  'early-response': ({ secondInput }) => secondInput === 'requests',
} satisfies Record<string, (traits: Traits) => boolean>

export type Mistake = keyof typeof MISTAKES
export const MISTAKE_NAMES = Object.keys(MISTAKES) as Mistake[]

export interface Service extends Traits {
  readonly mistake?: Mistake | undefined
}

const isPossible = (service: Service): boolean =>
  conflictIn(service) === undefined && (service.mistake === undefined || MISTAKES[service.mistake](service))

/** Generates correct services, or those in which this mistake does harm. They shrink towards the plainest one. */
export const services = (mistake?: Mistake): fc.Arbitrary<Service> =>
  fc
    .record(Object.fromEntries(NAMES.map(name => [name, fc.noBias(fc.constantFrom<string>(...TRAITS[name]))])))
    .map((traits): Service => ({ ...(traits as Traits), mistake }))
    .filter(isPossible)

/** Returns the traits in which a service differs from the plainest one. */
export const traitsOf = (service: Traits): readonly Trait[] => NAMES.filter(name => service[name] !== PLAIN[name])

export function nameOf(service: Service): string {
  const names = [...traitsOf(service), ...(service.mistake === undefined ? [] : ['mistake' as const])]
  return names.map(name => `${name}=${service[name]}`).join(',') || 'plain'
}

/** Parses a name that `nameOf` has returned. */
export function serviceNamed(text: string): Service {
  const known = new Map<string, readonly string[]>(Object.entries({ ...TRAITS, mistake: MISTAKE_NAMES }))
  const pairs = text === 'plain' ? [] : text.split(',').map(pair => pair.split('='))
  for (const [name = '', value = ''] of pairs) {
    if (!known.has(name)) throw new Error(`There is no trait '${name}'. Known: ${[...known.keys()].join(', ')}.`)
    if (!known.get(name)!.includes(value)) throw new Error(`${name} must be one of ${known.get(name)!.join(', ')}.`)
  }
  const service: Service = { ...PLAIN, ...Object.fromEntries(pairs) }
  if (isPossible(service)) return service
  throw new Error(`These traits do not fit, because ${conflictIn(service) ?? 'the mistake does no harm with them'}.`)
}

/** Removes traits until no single one can be removed while the verdict stays wrong. */
export async function reduced(first: Service, isStillWrong: (service: Service) => Promise<boolean>): Promise<Service> {
  let service = first
  for (let before: Service | undefined; before !== service;) {
    before = service
    for (const name of traitsOf(before)) {
      const plainer = { ...service, [name]: PLAIN[name] }
      if (isPossible(plainer) && (await isStillWrong(plainer))) service = plainer
    }
  }
  return service
}
